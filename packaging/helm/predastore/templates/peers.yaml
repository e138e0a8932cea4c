{{- $name := include "predastore.name" . }}
# The peer list is outside the pod template, so scaling restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-peers
  {{- include "predastore.metadata" . | nindent 2 }}
data:
  peers: {{ printf "%s-{0...%d}.%s" $name (sub .Values.replicas 1) (include "predastore.peerDomain" .) | quote }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-peers
  {{- include "predastore.metadata" . | nindent 2 }}
    app.kubernetes.io/component: peers
spec:
  clusterIP: None
  # Nodes become ready only after they have found each other.
  publishNotReadyAddresses: true
  selector:
    {{- include "predastore.selector" . | nindent 4 }}
  ports:
    - {name: cluster, port: 7700, protocol: UDP}
    - {name: cluster-tcp, port: 7700, protocol: TCP}
    - {name: admin, port: 7800}
    {{- if or .Values.metrics.enabled .Values.serviceMonitor.enabled }}
    - {name: metrics, port: 9100}
    {{- end }}
