{{/* Node names derive from this name. A StatefulSet with over 52 characters cannot create pods. */}}
{{- define "predastore.name" -}}
{{- $name := ternary .Release.Name (print .Release.Name "-predastore") (contains "predastore" .Release.Name) -}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" $name) -}}
{{- fail (printf "the name %s must start with a letter and have at most 52 letters, digits and hyphens. Choose another release name." $name) -}}
{{- end -}}
{{- $name -}}
{{- end }}

{{- define "predastore.peerDomain" -}}
{{ include "predastore.name" . }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "predastore.secretName" -}}
{{ .Values.existingSecret | default (include "predastore.name" .) }}
{{- end }}

{{- define "predastore.selector" -}}
app.kubernetes.io/name: predastore
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Ends with the labels, so that a template can append more. */}}
{{- define "predastore.metadata" -}}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "predastore.selector" . | nindent 2 }}
  app.kubernetes.io/version: {{ .Chart.Version | replace "+" "_" | quote }}
  app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "predastore.affinityTerm" -}}
topologyKey: {{ .Values.topologyKey | quote }}
labelSelector:
  matchLabels:
    {{- include "predastore.selector" . | nindent 4 }}
{{- end }}

{{/* Takes a Pod, which may be empty. Renders nothing unless it is ready and not terminating. */}}
{{- define "predastore.isReady" -}}
{{- if not (dig "metadata" "deletionTimestamp" "" .) -}}
{{- range dig "status" "conditions" list . -}}
{{- if and (eq .type "Ready") (eq .status "True") }}true{{ end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* console.s3Url, or else the first Ingress host without a wildcard. May be empty.
Without ingress.tlsSecret, the scheme is unknown, because a load balancer may terminate TLS. */}}
{{- define "predastore.s3Url" -}}
{{- $url := (.Values.console).s3Url | default "" -}}
{{- range ternary .Values.ingress.hosts list (and .Values.ingress.enabled (not (empty .Values.ingress.tlsSecret))) -}}
{{- if not (or $url (contains "*" .)) -}}
{{- $url = printf "https://%s" . -}}
{{- end -}}
{{- end -}}
{{- $url -}}
{{- end }}

{{- /* The value `apply`, followed by the targets. Empty without both. */}}
{{- define "predastore.applyFile" -}}
{{- .Values.apply | default "" }}
{{- range $name, $target := .Values.targets }}
{{- $secrets := $target.secrets | default dict }}
{{- if eq (hasKey $target "url") (hasKey $secrets "url") }}
{{- fail (printf "targets.%s needs either url or secrets.url" $name) }}
{{- end }}
{{- if and (hasPrefix "http" ($target.url | default "")) (dig "signed" true $target) (not $secrets.signingSecret) }}
{{- fail (printf "targets.%s needs secrets.signingSecret, or signed: false" $name) }}
{{- end }}
[targets.{{ quote $name }}]
{{- range $key, $value := omit $target "secrets" }}
{{ snakecase $key }} = {{ toJson $value }}
{{- end }}
{{- range $key, $_ := $secrets }}
{{ snakecase $key }}_file = "targets/{{ $name }}/{{ $key }}"
{{- end }}
{{- end }}
{{- end }}

{{- /* A quantity in bytes. Kubernetes rewrites quantities, for example 1024Gi as 1Ti. */}}
{{- define "predastore.bytes" -}}
{{- $unit := regexFind "[a-zA-Z]*$" (toString .) -}}
{{- $factors := dict "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 -}}
{{- mulf (toString . | trimSuffix $unit) (get $factors $unit | default 1) | int64 -}}
{{- end }}
