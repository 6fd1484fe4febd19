apiVersion: v1
kind: Pod
metadata:
  name: web-0
  namespace: vision
  uid: u1
  creationTimestamp: "2026-03-02T08:00:00Z"
  labels: { app: web }
  ownerReferences:
    [{ apiVersion: apps/v1, kind: StatefulSet, name: web, uid: u0, controller: true }]
spec:
  schedulerName: ganger
  priority: 1
  priorityClassName: high
  activeDeadlineSeconds: 60
  overhead: { cpu: 10m }
  containers: [{ name: a, ports: [{ hostPort: 80 }], resources: { requests: { cpu: 1 } } }]
  volumes: [{ name: v, persistentVolumeClaim: { claimName: c } }]
  tolerations: [{ key: k, operator: Exists }]
  topologySpreadConstraints:
    - { maxSkew: 1, topologyKey: zone, whenUnsatisfiable: ScheduleAnyway, labelSelector: {} }
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms: [{ matchExpressions: [{ key: k, operator: NotIn, values: [x] }] }]
      preferredDuringSchedulingIgnoredDuringExecution:
        - { weight: 1, preference: { matchExpressions: [{ key: k, operator: Exists }] } }
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - {
            weight: 1,
            podAffinityTerm: { topologyKey: zone, labelSelector: { matchLabels: { app: web } } },
          }
status:
  phase: Pending
  conditions: [{ type: PodScheduled }]
  containerStatuses: [{ name: a, allocatedResources: { cpu: 1 } }]
