{{- if .Values.admissionPolicies.enabled }}
# A pod that names another scheduler or a node starts without regard to any queue. This policy
# refuses both in the namespaces that have the label ganger/tenant=true.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: ganger-tenant
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchLabels: { ganger/tenant: "true" }
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
  matchConditions:
    # A static pod runs anyway, and without its mirror no scheduler would count it.
    - name: not-a-kubelet
      expression: "!('system:nodes' in request.userInfo.groups)"
  variables:
    - name: isServed
      expression: object.spec.schedulerName in '{{ join "," .Values.schedulerNames }}'.split(',')
  validations:
    - expression: variables.isServed
      reason: Forbidden
      message: pods of this namespace must set spec.schedulerName to one that ganger serves
    # ganger creates its placeholder pods on their nodes.
    - expression: >-
        !has(object.spec.nodeName) ||
        request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:ganger'
      reason: Forbidden
      message: pods of this namespace must not set spec.nodeName; use a node selector
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: ganger-tenant
spec:
  policyName: ganger-tenant
  validationActions: [Deny]
{{- end }}
