{{- $auth := .Values.auth }}
{{- if .Values.existingSecret }}
{{- if or $auth.rootAccessKey $auth.rootSecretKey $auth.clusterSecret }}
{{- fail "set either existingSecret or the auth values, not both" }}
{{- end }}
{{- else if not (and $auth.rootAccessKey $auth.rootSecretKey $auth.clusterSecret) }}
{{- /* Generated values would change at every sync of a GitOps tool. */}}
{{- fail "set existingSecret, or all of auth.rootAccessKey, auth.rootSecretKey and auth.clusterSecret" }}
{{- else }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "predastore.name" . }}
  {{- include "predastore.metadata" . | nindent 2 }}
  annotations:
    # The volumes outlive the release, and their nodes need the cluster secret.
    helm.sh/resource-policy: keep
data:
  root-access-key: {{ b64enc $auth.rootAccessKey | quote }}
  root-secret-key: {{ b64enc $auth.rootSecretKey | quote }}
  cluster-secret: {{ b64enc $auth.clusterSecret | quote }}
{{- end }}
