# Lets workloads that were written for Kueue run unedited, in the namespaces with this label:
#   kubectl label namespace vision without-kueue=true
# A new workload that names a LocalQueue is resumed, and its pod templates get that name too.
# With the value `all`, new workloads that name no LocalQueue are resumed as well.
# It needs Kubernetes 1.36. On 1.34 and 1.35, enable MutatingAdmissionPolicy and write v1beta1.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: without-kueue
spec:
  failurePolicy: Fail
  reinvocationPolicy: Never
  matchConstraints:
    namespaceSelector:
      matchExpressions: [{ key: without-kueue, operator: In, values: ["true", all] }]
    resourceRules:
      - operations: [CREATE]
        apiGroups:
          [
            batch,
            apps,
            jobset.x-k8s.io,
            leaderworkerset.x-k8s.io,
            kubeflow.org,
            trainer.kubeflow.org,
            ray.io,
          ]
        apiVersions: ["*"]
        resources:
          - jobs
          - deployments
          - statefulsets
          - jobsets
          - leaderworkersets
          - pytorchjobs
          - tfjobs
          - jaxjobs
          - xgboostjobs
          - paddlejobs
          - mpijobs
          - trainjobs
          - rayjobs
          - rayclusters
  matchConditions:
    - name: has-spec
      expression: has(object.spec)
  variables:
    - name: queue
      expression: object.metadata.?labels[?'kueue.x-k8s.io/queue-name'].orValue('')
    - name: resumes
      expression: variables.queue != '' || namespaceObject.metadata.labels['without-kueue'] == 'all'
    # Each of the next variables lists pod templates, as pairs of a path and the template.
    - name: ofBuiltIn
      expression: >-
        has(object.spec.template) ? [[dyn('/spec/template'), object.spec.template]] : []
    - name: ofJobSet
      expression: >-
        object.spec.?replicatedJobs.orValue([]).transformList(i, job, job.?template.spec.template.hasValue(),
          [dyn('/spec/replicatedJobs/' + string(i) + '/template/spec/template'), job.template.spec.template])
    - name: ofLeaderWorkerSet
      expression: >-
        object.spec.?leaderWorkerTemplate.orValue({}).transformList(key, template, key in ['leaderTemplate', 'workerTemplate'],
          [dyn('/spec/leaderWorkerTemplate/' + key), template])
    - name: ofKubeflow
      expression: >-
        request.resource.group != 'kubeflow.org' ? [] :
        object.spec.transformList(key, roles, key.endsWith('ReplicaSpecs'),
          roles.transformList(name, role, has(role.template),
            [dyn('/spec/' + key + '/' + name + '/template'), role.template])).flatten()
    - name: ray
      expression: object.spec.?rayClusterSpec.orValue(object.spec)
    - name: rayPath
      expression: "has(object.spec.rayClusterSpec) ? '/spec/rayClusterSpec' : '/spec'"
    - name: ofRayHead
      expression: >-
        variables.ray.?headGroupSpec.template.hasValue() ?
          [[dyn(variables.rayPath + '/headGroupSpec/template'), variables.ray.headGroupSpec.template]] : []
    - name: ofRayWorkers
      expression: >-
        variables.ray.?workerGroupSpecs.orValue([]).transformList(i, group, has(group.template),
          [dyn(variables.rayPath + '/workerGroupSpecs/' + string(i) + '/template'), group.template])
    - name: templates
      expression: >-
        variables.ofBuiltIn + variables.ofJobSet + variables.ofLeaderWorkerSet +
        variables.ofKubeflow + variables.ofRayHead + variables.ofRayWorkers
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          variables.resumes && object.spec.?suspend.orValue(false) ?
            [JSONPatch{op: 'replace', path: '/spec/suspend', value: false}] : []
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          variables.resumes && object.spec.?runPolicy.suspend.orValue(false) ?
            [JSONPatch{op: 'replace', path: '/spec/runPolicy/suspend', value: false}] : []
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          variables.queue == '' ? [] : variables.templates.map(pair,
            !has(pair[1].metadata) ?
              JSONPatch{op: 'add', path: pair[0] + '/metadata', value: {'labels': {'kueue.x-k8s.io/queue-name': variables.queue}}} :
            !has(pair[1].metadata.labels) ?
              JSONPatch{op: 'add', path: pair[0] + '/metadata/labels', value: {'kueue.x-k8s.io/queue-name': variables.queue}} :
              JSONPatch{op: 'add', path: pair[0] + '/metadata/labels/kueue.x-k8s.io~1queue-name', value: variables.queue})
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: without-kueue
spec:
  policyName: without-kueue
