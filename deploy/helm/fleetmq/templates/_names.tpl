{{/* Names, labels and addresses. Templates that concern one role take `dict "root" $ "role" ROLE`. */}}

{{/* Leaves room for "-controller" within the 52 characters of a StatefulSet's name. */}}
{{- define "fleetmq.fullname" -}}
{{ ternary .Release.Name (printf "%s-fleetmq" .Release.Name) (contains "fleetmq" .Release.Name) | trunc 41 | trimSuffix "-" }}
{{- end }}

{{- define "fleetmq.name" -}}
{{ include "fleetmq.fullname" .root }}-{{ .role }}
{{- end }}

{{/* The ConfigMap with what all pods of a role share, whatever their revision. */}}
{{- define "fleetmq.currentName" -}}
{{ include "fleetmq.name" . }}-current
{{- end }}

{{- define "fleetmq.secretName" -}}
{{ .Values.security.existingSecret | default (include "fleetmq.fullname" .) }}
{{- end }}

{{/* The DNS name of a role's Service. Controllers and brokers have the names POD.DOMAIN. */}}
{{- define "fleetmq.domain" -}}
{{ include "fleetmq.name" . }}.{{ .root.Release.Namespace }}.svc.{{ .root.Values.clusterDomain }}
{{- end }}

{{/* The internal listener of a controller or broker, with {id} in place of its ID. */}}
{{- define "fleetmq.nodeAddress" -}}
{{ include "fleetmq.name" . }}-{id}.{{ include "fleetmq.domain" . }}:{{ (include "fleetmq.ports" . | fromYaml).ports.internal }}
{{- end }}

{{- define "fleetmq.selector" -}}
app.kubernetes.io/name: fleetmq
app.kubernetes.io/instance: {{ .root.Release.Name | quote }}
app.kubernetes.io/component: {{ .role }}
{{- end }}

{{- define "fleetmq.metadata" -}}
name: {{ .name | default (include "fleetmq.name" .) }}
namespace: {{ .root.Release.Namespace | quote }}
labels:
  {{- include "fleetmq.selector" . | nindent 2 }}
  app.kubernetes.io/version: {{ .root.Chart.AppVersion | quote }}
  app.kubernetes.io/managed-by: {{ .root.Release.Service }}
{{- end }}

{{- define "fleetmq.ports" -}}
{{- if eq .role "controller" }}ports: { internal: 7621, ops: 7629 }
{{- else if eq .role "broker" }}ports: { client: 7610, internal: 7611, ops: 7619 }
{{- else if (include "fleetmq.kafka" .root | fromYaml).host }}ports: { client: 7600, kafka: 7602, ops: 7609 }
{{- else }}ports: { client: 7600, ops: 7609 }
{{- end }}
{{- end }}

{{/*
Whether Kafka's protocol is `enabled`, and its external `host` and `port`. The defaults are repeated for
`helm upgrade --reuse-values` from a chart that lacked these values.
*/}}
{{- define "fleetmq.kafka" -}}
{{- $enabled := dig "kafka" "enabled" true .Values.gateway -}}
enabled: {{ $enabled }}
host: {{ ternary (dig "kafka" "external" "host" "" .Values.gateway) "" $enabled | quote }}
port: {{ dig "kafka" "external" "port" 9092 .Values.gateway }}
{{- end }}

{{/* The backup's values. `helm upgrade --reuse-values` may supply only some of them, or none. */}}
{{- define "fleetmq.backup" -}}
{{- .Values.backup | default dict | toYaml }}
{{- end }}
