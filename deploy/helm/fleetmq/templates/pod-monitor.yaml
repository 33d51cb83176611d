{{- /* `helm upgrade --reuse-values` does not supply the defaults of values that the previous chart lacked. */}}
{{- $monitor := .Values.podMonitor | default dict }}
{{- if $monitor.enabled }}
{{- $metadata := include "fleetmq.metadata" (dict "root" . "role" "monitor" "name" (include "fleetmq.fullname" .)) | fromYaml -}}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- merge $metadata (dict "labels" ($monitor.labels | default dict)) | toYaml | nindent 2 }}
spec:
  selector:
    matchLabels: { app.kubernetes.io/name: fleetmq, app.kubernetes.io/instance: {{ quote .Release.Name }} }
  # The alerts recognize FleetMQ's targets by these labels, and tell clusters apart by them.
  podTargetLabels: [app.kubernetes.io/name, app.kubernetes.io/instance]
  podMetricsEndpoints:
    - { port: ops, path: /metrics, interval: {{ $monitor.interval | default "30s" | quote }} }
{{- end }}
