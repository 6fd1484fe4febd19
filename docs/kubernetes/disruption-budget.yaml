# Generated from the Helm chart by `npm run manifests`.
# Drains evict one replica at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ganger
  namespace: ganger
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: { app: ganger }
