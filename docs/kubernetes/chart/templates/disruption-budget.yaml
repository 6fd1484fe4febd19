{{- if gt (int .Values.replicas) 1 }}
# Drains evict one replica at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ganger
  namespace: {{ .Release.Namespace }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: { app: ganger }
{{- end }}
