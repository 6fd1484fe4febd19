# All that explain, what-if and entitlement read with --kubeconfig. The API groups need not be installed.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: ganger-trial
rules:
  - apiGroups: [""]
    resources:
      [
        pods,
        nodes,
        namespaces,
        resourcequotas,
        limitranges,
        persistentvolumes,
        persistentvolumeclaims,
      ]
    verbs: [list]
  - apiGroups: [batch, policy, node.k8s.io, leaderworkerset.x-k8s.io, trainer.kubeflow.org]
    resources:
      [
        jobs,
        poddisruptionbudgets,
        runtimeclasses,
        leaderworkersets,
        trainingruntimes,
        clustertrainingruntimes,
      ]
    verbs: [list]
  - apiGroups:
      [
        scheduling.k8s.io,
        scheduling.x-k8s.io,
        scheduling.volcano.sh,
        scheduling.run.ai,
        kai.scheduler,
      ]
    resources: [podgroups, compositepodgroups, priorityclasses, queues, topologies]
    verbs: [list]
  - apiGroups: [kueue.x-k8s.io]
    resources: [clusterqueues, cohorts, localqueues, resourceflavors, workloadpriorityclasses]
    verbs: [list]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses, csidrivers, csistoragecapacities, csinodes, volumeattachments]
    verbs: [list]
  - apiGroups: [resource.k8s.io]
    resources:
      [deviceclasses, resourceslices, devicetaintrules, resourceclaims, resourceclaimtemplates]
    verbs: [list]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [yunikorn-defaults, yunikorn-configs]
    verbs: [get]
