{{- /* Rejects upgrades that endanger data. lookup finds nothing under `helm template`. */ -}}
{{- $name := include "predastore.name" . }}
{{- $replicas := int .Values.replicas }}
{{- $volumes := list }}
{{- range .Values.persistence.volumes }}
  {{- if has .name $volumes }}
    {{- fail (printf "persistence.volumes lists %s twice." .name) }}
  {{- end }}
  {{- $volumes = append $volumes .name }}
{{- end }}
{{- $known := concat $volumes (.Values.persistence.removedVolumes | default list) }}
{{- range lookup "v1" "Pod" .Release.Namespace (printf "%s-0" $name) | dig "spec" "volumes" list }}
  {{- $volume := trimPrefix "drive-" .name }}
  {{- if and (eq (dig "persistentVolumeClaim" "claimName" "" .) (printf "drive-%s-%s-0" $volume $name)) (not (has $volume $known)) }}
    {{- fail (printf "the volume %s may hold data. Run `predastore drive rm /drives/%s` in every pod, then list it in persistence.removedVolumes." $volume $volume) }}
  {{- end }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
  {{- $claims := list }}
  {{- range rest .spec.volumeClaimTemplates }}
    {{- $claims = append $claims (trimPrefix "drive-" .metadata.name) }}
  {{- end }}
  {{- if ne (join "," $claims) (join "," $volumes) }}
    {{- fail (printf "Kubernetes cannot change the volumes of a StatefulSet. While all pods are ready, run `kubectl delete statefulset %s --cascade=orphan`, which keeps them running. Then repeat the upgrade. If it adds a volume, delete the pods one at a time, lowest ordinal first, and wait until each is ready again." $name) }}
  {{- end }}
  {{- $pools := dict }}
  {{- range (first .spec.template.spec.containers).env }}
    {{- /* The chart's own variable precedes extraEnv. */}}
    {{- if and (eq .name "PREDASTORE_POOLS") (not $pools) (not (has . ($.Values.extraEnv | default list))) }}
      {{- range splitList "," (.value | default "") }}
        {{- $item := split "=/drives/" . }}
        {{- $_ := set $pools ($item._1 | default "") $item._0 }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- $wanted := prepend ($.Values.persistence.volumes | default list) $.Values.persistence }}
  {{- range $index, $claim := .spec.volumeClaimTemplates }}
    {{- $volume := index $wanted $index }}
    {{- $size := $claim.spec.resources.requests.storage }}
    {{- $class := $claim.spec.storageClassName | default "" }}
    {{- $pool := get $pools ($volume.name | default "") | default "default" }}
    {{- if ne (include "predastore.bytes" $size) (include "predastore.bytes" $volume.size) }}
      {{- fail (printf "Kubernetes cannot change the size of the claim template %s. Keep %s in the values, and edit each pod's claim to grow its volume." $claim.metadata.name $size) }}
    {{- else if ne $class ($volume.storageClass | default "") }}
      {{- fail (printf "Kubernetes cannot change the storageClass of the claim template %s. Keep %q, and add a volume with the new class." $claim.metadata.name $class) }}
    {{- else if ne $pool ($volume.pool | default "default") }}
      {{- fail (printf "the volume %s cannot change its pool. Keep %q, and add a volume in the new pool." $claim.metadata.name $pool) }}
    {{- end }}
  {{- end }}
  {{- if lt $replicas (int .spec.replicas) }}
    {{- if lt $replicas 3 }}
      {{- fail (printf "cannot scale %s below 3 replicas. Copy the objects to a new release instead." $name) }}
    {{- else if ne $replicas (int $.Values.confirmScaleDown) }}
      {{- fail (printf "scaling %s down to %d replicas stops nodes that may hold data. Drain and remove them first, then set confirmScaleDown=%d." $name $replicas $replicas) }}
    {{- end }}
  {{- end }}
  {{- /* Kubernetes replaces pods from the highest ordinal down, and ignores the state of lower ones. */}}
  {{- $down := "" }}
  {{- range $ordinal := until (int (min $replicas .spec.replicas)) }}
    {{- $pod := printf "%s-%d" $name $ordinal }}
    {{- if not (include "predastore.isReady" (lookup "v1" "Pod" $.Release.Namespace $pod)) }}
      {{- $down = $pod }}
    {{- else if and $down (ne $.Release.Revision (int $.Values.forceUpgradeRevision)) }}
      {{- fail (printf "pod %s is not ready, and an upgrade could stop a second pod. Wait until it is ready. To accept an outage instead, pass --set forceUpgradeRevision=%d." $down $.Release.Revision) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if .Values.auth.clusterSecret }}
  {{- with lookup "v1" "Secret" .Release.Namespace $name | dig "data" "cluster-secret" "" }}
    {{- if and (ne (b64dec .) $.Values.auth.clusterSecret) (ne $.Release.Revision (int $.Values.newSecretRevision)) }}
      {{- fail (printf "auth.clusterSecret cannot change before `predastore secret confirm --replace` has accepted the new value. If it has, pass --set newSecretRevision=%d. Otherwise use the value in the Secret %s." $.Release.Revision $name) }}
    {{- end }}
  {{- end }}
{{- end }}
