# Kueue admits a group of two pods by quota, and ganger binds both or neither.
apiVersion: kueue.x-k8s.io/v1beta2
kind: ResourceFlavor
metadata:
  name: any
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: ClusterQueue
metadata:
  name: lab
spec:
  namespaceSelector: {}
  resourceGroups:
    - coveredResources: [cpu]
      flavors:
        - name: any
          resources: [{ name: cpu, nominalQuota: 4 }]
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: LocalQueue
metadata:
  name: lab # also selects ganger's queue of this name
spec:
  clusterQueue: lab
---
apiVersion: v1
kind: Pod
metadata:
  name: pair-0
  labels: { kueue.x-k8s.io/queue-name: lab, kueue.x-k8s.io/pod-group-name: pair }
  annotations: { kueue.x-k8s.io/pod-group-total-count: "2" }
spec:
  schedulerName: ganger
  restartPolicy: Never
  containers:
    - name: worker
      image: busybox:1.37
      command: [sleep, "3600"]
      resources:
        requests: { cpu: "1" }
---
apiVersion: v1
kind: Pod
metadata:
  name: pair-1
  labels: { kueue.x-k8s.io/queue-name: lab, kueue.x-k8s.io/pod-group-name: pair }
  annotations: { kueue.x-k8s.io/pod-group-total-count: "2" }
spec:
  schedulerName: ganger
  restartPolicy: Never
  containers:
    - name: worker
      image: busybox:1.37
      command: [sleep, "3600"]
      resources:
        requests: { cpu: "1" }
