{{/* The controllers that copy yunikorn.apache.org/user.info from templates, as items of a CEL list. */}}
{{- define "ganger.controllers" -}}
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
{{- end }}

{{/* The version in which the cluster serves MutatingAdmissionPolicies; empty if it has none. */}}
{{- define "ganger.routeVersion" -}}
{{- if semverCompare ">=1.36.0-0" .Capabilities.KubeVersion.Version -}}
v1
{{- else if .Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1beta1/MutatingAdmissionPolicy" -}}
v1beta1
{{- end }}
{{- end }}
