{{/* A role's configuration file. What differs between its pods is in their environment. */}}
{{- define "fleetmq.config" -}}
{{- $values := index .root.Values .role }}
{{- $controller := dict "root" .root "role" "controller" }}
{{- $peers := list }}
{{- range $id := untilStep 1 (int (add1 .root.Values.controller.replicas)) 1 }}
  {{- $host := printf "%s-%d.%s" (include "fleetmq.name" $controller) $id (include "fleetmq.domain" $controller) }}
  {{- $peers = append $peers (printf "%s%s:7621" (ternary (printf "%d@" $id) "" (eq $.role "controller")) $host) }}
{{- end }}

{{- $listen := dict }}
{{- range $listener, $port := (include "fleetmq.ports" . | fromYaml).ports }}
  {{- $_ := set $listen $listener (dict "host" "0.0.0.0" "port" $port) }}
{{- end }}

{{- $security := dict "mode" .root.Values.security.mode }}
{{- if eq .root.Values.security.mode "secured" }}
  {{- $ca := ternary "/secrets/tls/ca.crt" "/secrets/cluster/ca.crt" (ne $values.tlsSecret "") }}
  {{- $_ := set $security "tls" (dict "ca" $ca) }}
  {{- if eq .role "controller" }}
    {{- $_ := set $security "bootstrap" (dict "password-file" "/secrets/admin/admin.password") }}
  {{- end }}
{{- end }}

{{- $config := dict "listen" $listen "security" $security }}
{{- if eq .role "controller" }}
  {{- $_ := set $config "quorum" (dict "peers" $peers) }}
{{- else }}
  {{- $_ := set $config "controllers" $peers }}
{{- end }}
{{- if eq .role "gateway" }}
  {{- $kafka := include "fleetmq.kafka" .root | fromYaml }}
  {{- $advertise := dict "client" (dict "host" (include "fleetmq.domain" .) "port" $values.service.port) }}
  {{- if $kafka.host }}
    {{- $_ := set $advertise "kafka" (pick $kafka "host" "port") }}
  {{- end }}
  {{- $_ := set $config "kafka" (ternary (dict "advertise" $advertise) (dict "enabled" false) $kafka.enabled) }}
{{- else }}
  {{- $_ := set $config "data" (dict "folder" "/data") }}
{{- end }}
{{- if eq .role "broker" }}
  {{- $backup := include "fleetmq.backup" .root | fromYaml }}
  {{- $s3 := dict }}
  {{- range $name, $value := $backup.s3 }}
    {{- if $value }}{{ $_ := set $s3 $name $value }}{{ end }}
  {{- end }}
  {{- /* Empty values are left out, so that the broker's defaults apply. */}}
  {{- range $name, $value := dict "url" $backup.url "retention-ms" $backup.retention "s3" $s3 }}
    {{- if $value }}{{ $_ := mustMergeOverwrite $config (dict "backup" (dict $name $value)) }}{{ end }}
  {{- end }}
{{- end }}
{{- mustMergeOverwrite $config $values.config | toYaml }}
{{- end }}
