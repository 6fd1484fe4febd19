# Generated from the Helm chart by `npm run manifests`.
# The labels and annotations of a pod decide which quotas it is charged to. This policy freezes them
# once the pod is bound, so that running pods cannot be moved out of a queue or a user's limit.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: ganger-queue
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [pods, pods/status]
  matchConditions:
    - name: bound
      expression: has(oldObject.spec.nodeName)
  variables:
    - name: isServed
      expression: oldObject.spec.schedulerName in 'ganger'.split(',')
    # There, ganger adopts the pods of other schedulers.
    - name: isTenant
      expression: >-
        has(namespaceObject.metadata.labels) && 'ganger/tenant' in namespaceObject.metadata.labels &&
        namespaceObject.metadata.labels['ganger/tenant'] == 'true'
  validations:
    - expression: >-
        !(variables.isServed || variables.isTenant) ||
        ['yunikorn.apache.org/app-id', 'applicationId', 'spark-app-selector',
         'yunikorn.apache.org/queue', 'queue', 'yunikorn.apache.org/user.info',
         'yunikorn.apache.org/task-group-name', 'yunikorn.apache.org/task-groups',
         'internal.yunikorn.apache.org/placeholder',
         'scheduling.k8s.io/group-name', 'scheduling.volcano.sh/group-name',
         'scheduling.volcano.sh/queue-name',
         'scheduling.x-k8s.io/pod-group', 'pod-group-name', 'kai.scheduler/queue',
         'kueue.x-k8s.io/pod-group-name', 'kueue.x-k8s.io/queue-name',
         'kueue.x-k8s.io/pod-group-fast-admission', 'leaderworkerset.sigs.k8s.io/exclusive-topology',
         'leaderworkerset.sigs.k8s.io/name', 'training.kubeflow.org/job-name', 'ray.io/cluster',
         'ganger/requested-queue', 'ganger/application', 'ganger/minimum',
         'kubernetes.io/config.mirror'].all(key,
          object.metadata.?labels[?key].orValue('') == oldObject.metadata.?labels[?key].orValue('') &&
          object.metadata.?annotations[?key].orValue('') == oldObject.metadata.?annotations[?key].orValue(''))
      reason: Forbidden
      message: the application, queue and user of a bound pod cannot be changed
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: ganger-queue
spec:
  policyName: ganger-queue
  validationActions: [Deny]
