{{- /*
The queues that apply while yunikorn-configs has none. Only an installation adds them, so that an
upgrade changes nothing for a cluster that runs on the scheduler's built-in queues.
*/}}
{{- $live := lookup "v1" "ConfigMap" .Release.Namespace "yunikorn-defaults" }}
{{- $isOurs := dig "metadata" "annotations" "ganger/chart-defaults" "" $live }}
{{- if or $isOurs (and .Release.IsInstall (not $live) (not .Values.queues)) }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: yunikorn-defaults
  namespace: {{ .Release.Namespace }}
  annotations:
    ganger/chart-defaults: "true"
data: {{ toJson ($live.data | default (dict "queues.yaml" (.Files.Get "files/default-queues.yaml"))) }}
{{- end }}
