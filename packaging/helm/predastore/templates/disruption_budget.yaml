apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "predastore.name" . }}
  {{- include "predastore.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "predastore.selector" . | nindent 6 }}
