# The namespace, service account, RBAC rules and flow control of ganger.
{{- if .Values.createNamespace }}
apiVersion: v1
kind: Namespace
metadata:
  name: {{ .Release.Namespace }}
  labels:
    pod-security.kubernetes.io/enforce: restricted
---
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: ganger
  namespace: {{ .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: ganger
rules:
  # Required.
  - apiGroups: [""]
    resources: [pods, nodes, namespaces]
    verbs: [list, watch]
  # Gang declarations. The API groups need not be installed.
  - apiGroups: [scheduling.k8s.io, scheduling.x-k8s.io, scheduling.volcano.sh, scheduling.run.ai]
    resources: [podgroups]
    verbs: [list, watch]
  - apiGroups: [scheduling.k8s.io]
    resources: [compositepodgroups, priorityclasses]
    verbs: [list, watch]
  - apiGroups: [scheduling.k8s.io]
    resources: [podgroups/status, compositepodgroups/status]
    verbs: [patch]
  - apiGroups: [kai.scheduler]
    resources: [topologies]
    verbs: [list, watch]
  # Volcano and Kubeflow create the pods of a job only when its PodGroup is Inqueue.
  - apiGroups: [batch.volcano.sh, kubeflow.org]
    resources: [jobs, jaxjobs, mpijobs, mxjobs, paddlejobs, pytorchjobs, tfjobs, xgboostjobs]
    verbs: [get]
  # The phase of a PodGroup.
  - apiGroups: [scheduling.volcano.sh, scheduling.x-k8s.io]
    resources: [podgroups, podgroups/status]
    verbs: [patch]
  # Placeholder pods would count against these.
  - apiGroups: [""]
    resources: [resourcequotas]
    verbs: [list, watch]
  # Run-time limits for backfill, and whether a lost pod will be replaced.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [list, watch]
  # The claims of workers that are created only after their leader has started.
  - apiGroups: [leaderworkerset.x-k8s.io]
    resources: [leaderworkersets]
    verbs: [list, watch]
  # The choice of preemption victims.
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [list, watch]
  # Volume binding.
  - apiGroups: [""]
    resources: [persistentvolumes, persistentvolumeclaims]
    verbs: [list, watch, patch]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses, csidrivers, csistoragecapacities]
    verbs: [list, watch]
  # Volume attachment limits.
  - apiGroups: [storage.k8s.io]
    resources: [csinodes, volumeattachments]
    verbs: [list, watch]
  # Dynamic resource allocation.
  - apiGroups: [resource.k8s.io]
    resources: [deviceclasses, resourceslices, devicetaintrules, resourceclaimtemplates]
    verbs: [list, watch]
  - apiGroups: [resource.k8s.io]
    resources: [resourceclaims]
    verbs: [list, watch, create, patch, delete]
  - apiGroups: [resource.k8s.io]
    resources: [resourceclaims/status, resourceclaims/binding]
    verbs: [patch]
  # Pod binding.
  - apiGroups: [""]
    resources: [pods/binding]
    verbs: [create]
  # Pending and eviction reasons, nominated nodes, and failing the pods of a failed gang.
  - apiGroups: [""]
    resources: [pods/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  # Placeholder pods. Gangs whose members all exist do not need this.
  - apiGroups: [""]
    resources: [pods]
    verbs: [create]
  # Preemption, and the removal of placeholder pods.
  - apiGroups: [""]
    resources: [pods]
    verbs: [delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: ganger
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: ganger
subjects:
  - kind: ServiceAccount
    name: ganger
    namespace: {{ .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: ganger
  namespace: {{ .Release.Namespace }}
rules:
  # The queue configuration.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [yunikorn-defaults, yunikorn-configs]
    verbs: [list, watch]
  # Leader election. RBAC cannot restrict create by name.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [{{ first .Values.schedulerNames }}]
    verbs: [get, update]
  # Fair-share usage and run times, for the next leader.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [ganger-history]
    verbs: [get, patch]
---
# The leader fills it. Created here, so that ganger need not be allowed to create ConfigMaps.
apiVersion: v1
kind: ConfigMap
metadata:
  name: ganger-history
  namespace: {{ .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: ganger
  namespace: {{ .Release.Namespace }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: ganger
subjects:
  - kind: ServiceAccount
    name: ganger
    namespace: {{ .Release.Namespace }}
---
# Lease renewals must not queue behind bindings and lists, or a busy leader loses its Lease.
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: ganger-leader-election
spec:
  priorityLevelConfiguration:
    name: leader-election
  matchingPrecedence: 200
  distinguisherMethod:
    type: ByUser
  rules:
    - subjects:
        - kind: ServiceAccount
          serviceAccount:
            name: ganger
            namespace: {{ .Release.Namespace }}
      resourceRules:
        - apiGroups: [coordination.k8s.io]
          resources: [leases]
          namespaces: [{{ .Release.Namespace }}]
          verbs: [get, create, update]
