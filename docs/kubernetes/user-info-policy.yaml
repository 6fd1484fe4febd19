# Generated from the Helm chart by `npm run manifests`.
# ganger takes a pod's user and groups from the annotation yunikorn.apache.org/user.info. This policy
# allows only the requester's own name and groups there, so that ACLs and user limits hold. It
# concerns only the pods and templates that name ganger or are in a namespace with ganger/tenant=true.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: ganger-user-info
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: ["", apps, batch]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources:
          [
            pods,
            pods/status,
            replicationcontrollers,
            deployments,
            replicasets,
            statefulsets,
            daemonsets,
            jobs,
            cronjobs,
          ]
      - apiGroups: [jobset.x-k8s.io, leaderworkerset.x-k8s.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [jobsets, leaderworkersets]
  matchConditions:
    # Trusted controllers copy the annotation from templates that this policy has checked.
    # Add an operator here only if another policy checks its custom resources.
    - name: untrusted
      expression: >-
        !(request.userInfo.username in [
          'system:serviceaccount:ganger:ganger',
          'system:serviceaccount:jobset-system:jobset-controller',
          'system:serviceaccount:jobset-system:jobset-controller-manager',
          'system:serviceaccount:lws-system:lws-controller-manager',
          'system:kube-controller-manager',
          'system:serviceaccount:kube-system:cronjob-controller',
          'system:serviceaccount:kube-system:daemon-set-controller',
          'system:serviceaccount:kube-system:deployment-controller',
          'system:serviceaccount:kube-system:job-controller',
          'system:serviceaccount:kube-system:replicaset-controller',
          'system:serviceaccount:kube-system:replication-controller',
          'system:serviceaccount:kube-system:statefulset-controller'
        ])
  variables:
    - name: isTenant
      expression: >-
        has(namespaceObject.metadata.labels) && 'ganger/tenant' in namespaceObject.metadata.labels &&
        namespaceObject.metadata.labels['ganger/tenant'] == 'true'
    - name: names
      expression: ('ganger').split(',')
    # The API server fills in no default in the templates of a custom resource.
    - name: served
      expression: "variables.names + ('default-scheduler' in variables.names ? [''] : [])"
    # The annotation and the scheduler of the pod or each template, for the new and the old object.
    - name: values
      expression: >-
        [object, oldObject].map(o, (o == null ? [] :
          has(o.spec.replicatedJobs) ? o.spec.replicatedJobs.map(job, job.template.spec.template) :
          has(o.spec.leaderWorkerTemplate) ? ['leaderTemplate', 'workerTemplate']
            .map(key, key in o.spec.leaderWorkerTemplate, o.spec.leaderWorkerTemplate[key]) :
          [has(o.spec.jobTemplate) ? o.spec.jobTemplate.spec.template : has(o.spec.template) ? o.spec.template : o]
        ).map(pod, {
          'info': string(pod.?metadata.?annotations[?'yunikorn.apache.org/user.info'].orValue('')),
          'scheduler': string(pod.?spec.?schedulerName.orValue(''))
        }))
    # A value that was written for another scheduler counts as new when its template turns to ganger.
    - name: added
      expression: >-
        variables.values[0].filter(v, v.info != '' && (v.scheduler in variables.served || variables.isTenant) &&
          !variables.values[1].exists(old, old.info == v.info &&
            (old.scheduler in variables.served || !(v.scheduler in variables.served)))
        ).map(v, v.info)
    # CEL cannot parse JSON. Splitting at quotes gives its strings, and its shape with each as S.
    - name: strings
      expression: >-
        variables.added.map(v, string(v).findAll('"[^"]*"').map(s, s.substring(1, s.size() - 1)))
    - name: shapes
      expression: >-
        variables.added.map(v, string(v).findAll(r'"[^"\\]*"|\S').map(t, t.size() > 1 ? 'S' : t.lowerAscii()).join())
    # The index of the key "user" among the strings, or -1 for any other shape.
    - name: userAt
      expression: >-
        variables.shapes.transformList(n, shape,
          shape.matches(r'^\{S:S(,S:\[(S(,S)*)?\])?\}$') ? 0 :
          shape.matches(r'^\{S:\[(S(,S)*)?\],S:S\}$') ? variables.strings[n].size() - 2 : -1)
  validations:
    - expression: >-
        variables.userAt.all(n, at, at >= 0 &&
          variables.strings[n].all(i, s,
            i == at ? s == 'user' :
            i == at + 1 ? s == request.userInfo.username || s == 'nobody' :
            i == (at == 0 ? 2 : 0) ? s == 'groups' :
            s in request.userInfo.groups))
      reason: Forbidden
      messageExpression: >-
        'yunikorn.apache.org/user.info must name the requesting user and only its groups, such as {"user": "' +
        request.userInfo.username + '", "groups": []}'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: ganger-user-info
spec:
  policyName: ganger-user-info
  validationActions: [Deny]
