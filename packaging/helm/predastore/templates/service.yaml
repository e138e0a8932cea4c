apiVersion: v1
kind: Service
metadata:
  name: {{ include "predastore.name" . }}
  {{- include "predastore.metadata" . | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "predastore.selector" . | nindent 4 }}
  ports:
    - {name: s3, port: {{ .Values.service.port }}, targetPort: s3}
