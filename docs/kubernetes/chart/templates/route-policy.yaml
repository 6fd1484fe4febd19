{{- $version := include "ganger.routeVersion" . }}
{{- if and .Values.admissionPolicies.enabled $version }}
# Sends the new pods of the namespaces with the label ganger/tenant=true to ganger. Templates stay as
# they are, so removing the label sends new pods back to the scheduler that they name.
apiVersion: admissionregistration.k8s.io/{{ $version }}
kind: MutatingAdmissionPolicy
metadata:
  name: ganger-route
spec:
  failurePolicy: Fail
  reinvocationPolicy: IfNeeded
  matchConstraints:
    namespaceSelector:
      matchLabels: { ganger/tenant: "true" }
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
  matchConditions:
    - name: for-another-scheduler
      expression: >-
        !(object.spec.schedulerName in '{{ join "," .Values.schedulerNames }}'.split(',')) && !has(object.spec.nodeName)
  variables:
    - name: scheduler
      expression: ('{{ join "," .Values.schedulerNames }}').split(',')[0]
    - name: info
      expression: object.metadata.?annotations[?'yunikorn.apache.org/user.info'].orValue('')
    # A controller may have copied the user from a template that ganger-user-info has never checked.
    # A requester's own name stays, and that policy then verifies it.
    - name: keepsUser
      expression: >-
        variables.info == '' ||
        {{- with .Values.admissionPolicies.trustedUsers }}
        request.userInfo.username in {{ toJson . }} ||
        {{- end }}
        string(variables.info).contains('"' + request.userInfo.username + '"') && !(request.userInfo.username in [
          {{- include "ganger.controllers" . | nindent 10 }}
        ])
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          (has(object.metadata.annotations) ? [] : [JSONPatch{op: 'add', path: '/metadata/annotations', value: {}}]) +
          (variables.keepsUser ? [] : [JSONPatch{
            op: 'move',
            from: '/metadata/annotations/yunikorn.apache.org~1user.info',
            path: '/metadata/annotations/ganger~1unverified-user'
          }]) + [
            JSONPatch{op: 'add', path: '/metadata/annotations/ganger~1original-scheduler', value: object.spec.schedulerName},
            JSONPatch{op: 'add', path: '/spec/schedulerName', value: variables.scheduler}
          ]
---
apiVersion: admissionregistration.k8s.io/{{ $version }}
kind: MutatingAdmissionPolicyBinding
metadata:
  name: ganger-route
spec:
  policyName: ganger-route
{{- end }}
