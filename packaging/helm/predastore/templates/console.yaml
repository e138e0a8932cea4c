{{- if (.Values.console).enabled }}
# Separate from the S3 Service, so that a LoadBalancer for S3 does not expose the console.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "predastore.name" . }}-console
  {{- include "predastore.metadata" . | nindent 2 }}
spec:
  selector:
    {{- include "predastore.selector" . | nindent 4 }}
  ports:
    - {name: console, port: 7979, targetPort: console}
{{- end }}
