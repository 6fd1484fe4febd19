# Generated from the Helm chart by `npm run manifests`.
# For --autoscaling. This role owns ganger's CapacityBuffers, which are deleted with it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: ganger-autoscaling
rules:
  - apiGroups: [autoscaling.x-k8s.io]
    resources: [capacitybuffers]
    verbs: [get, list, create, patch, delete]
  - apiGroups: [""]
    resources: [podtemplates]
    verbs: [create]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    resourceNames: [ganger-autoscaling]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: ganger-autoscaling
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: ganger-autoscaling
subjects:
  - kind: ServiceAccount
    name: ganger
    namespace: ganger
