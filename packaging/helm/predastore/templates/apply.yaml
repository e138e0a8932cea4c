{{- if or .Values.apply .Values.targets }}
# A Secret, because the file may contain credentials.
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "predastore.name" . }}-apply
  {{- include "predastore.metadata" . | nindent 2 }}
data:
  apply.toml: {{ include "predastore.applyFile" . | b64enc | quote }}
{{- end }}
