# For after an uninstall: a kube-scheduler that binds the pods which still name ganger, one by one and
# without quotas. Set the image's tag to your cluster's version. Never run it beside ganger.
apiVersion: v1
kind: ConfigMap
metadata: { name: ganger-fallback, namespace: kube-system }
data:
  config.yaml: |
    apiVersion: kubescheduler.config.k8s.io/v1
    kind: KubeSchedulerConfiguration
    leaderElection: { leaderElect: false }
    profiles: # one for each name that ganger served, and that no other scheduler takes back
      - schedulerName: ganger
        plugins:
          multiPoint:
            disabled: [{ name: DefaultPreemption }]
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: ganger-fallback, namespace: kube-system }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: ganger-fallback }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:kube-scheduler" }
subjects: [{ kind: ServiceAccount, name: ganger-fallback, namespace: kube-system }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: ganger-fallback-volumes }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:volume-scheduler" }
subjects: [{ kind: ServiceAccount, name: ganger-fallback, namespace: kube-system }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: ganger-fallback, namespace: kube-system }
spec:
  strategy: { type: Recreate }
  selector:
    matchLabels: { app: ganger-fallback }
  template:
    metadata:
      labels: { app: ganger-fallback }
    spec:
      serviceAccountName: ganger-fallback
      containers:
        - name: kube-scheduler
          image: registry.k8s.io/kube-scheduler:v1.36.0
          command: [kube-scheduler, --config=/etc/fallback/config.yaml, --secure-port=0]
          volumeMounts: [{ name: config, mountPath: /etc/fallback }]
      volumes:
        - { name: config, configMap: { name: ganger-fallback } }
