{{/*
A role's configuration file, which is part of its pod template. What differs between its pods is in their environment, and so
is "fleetmq.membership".
*/}}
{{- define "fleetmq.config" -}}
{{- $values := index .root.Values .role }}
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
{{- $own := deepCopy ($values.config | default dict) }}
{{- if and (eq .role "controller") (include "fleetmq.joins" .root) }}
  {{- $_ := unset $own.quorum "join" }}
  {{- if not $own.quorum }}{{ $_ := unset $own "quorum" }}{{ end }}
{{- end }}
{{- mustMergeOverwrite $config $own | toYaml }}
{{- end }}

{{/* Not empty if new controllers wait to be added to the quorum. */}}
{{- define "fleetmq.joins" -}}
{{- $quorum := get (.Values.controller.config | default dict) "quorum" }}
{{- if and (kindIs "map" $quorum) (eq (toString $quorum.join) "true") }}true{{ end }}
{{- end }}

{{/*
The configuration file of the last revision that reached every pod of a StatefulSet, or nothing if `lookup` cannot find it.
*/}}
{{- define "fleetmq.previousConfig" -}}
{{- $namespace := .root.Release.Namespace }}
{{- $running := lookup "apps/v1" "StatefulSet" $namespace (include "fleetmq.name" .) }}
{{- $isRolledOut := eq (dig "status" "currentRevision" "" $running) (dig "status" "updateRevision" "" $running) }}
{{- $own := ternary (dig "spec" "template" "metadata" "annotations" "fleetmq/config" "" $running) "" $isRolledOut }}
{{- $kept := dig "data" "previous.yaml" "" (lookup "v1" "ConfigMap" $namespace (include "fleetmq.currentName" .)) }}
{{- if $running }}{{ $own | default $kept }}{{ end }}
{{- end }}

{{/* The controllers' addresses, separated by commas, in the form that the role expects. */}}
{{- define "fleetmq.controllers" -}}
{{- $addresses := list }}
{{- range $id := untilStep 1 (int (add1 .root.Values.controller.replicas)) 1 }}
  {{- $address := include "fleetmq.nodeAddress" (dict "root" $.root "role" "controller") | replace "{id}" (toString $id) }}
  {{- $addresses = append $addresses (ternary (printf "%d@%s" $id $address) $address (eq $.role "controller")) }}
{{- end }}
{{- join "," $addresses }}
{{- end }}

{{/*
The variables that tell a role about the controllers. Containers read them from the role's ConfigMap when they start, so a
change restarts no pod. Running nodes learn of it from the quorum. A list in the role's own `config` takes precedence.
*/}}
{{- define "fleetmq.membership" -}}
{{- $config := include "fleetmq.config" . | fromYaml }}
{{- $name := include "fleetmq.currentName" . }}
{{- if eq .role "controller" -}}
- { name: FLEETMQ_QUORUM_JOIN, valueFrom: { configMapKeyRef: { name: {{ $name }}, key: join, optional: true } } }
  {{- if not (and (kindIs "map" $config.quorum) $config.quorum.peers) }}
- { name: FLEETMQ_QUORUM_PEERS, valueFrom: { configMapKeyRef: { name: {{ $name }}, key: controllers } } }
  {{- end }}
{{- else if not $config.controllers -}}
- { name: FLEETMQ_CONTROLLERS, valueFrom: { configMapKeyRef: { name: {{ $name }}, key: controllers } } }
{{- end }}
{{- end }}
