{{- if .Values.apply }}
# A Secret, because the file may contain credentials.
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "predastore.name" . }}-apply
  {{- include "predastore.metadata" . | nindent 2 }}
data:
  apply.toml: {{ b64enc .Values.apply | quote }}
{{- end }}
