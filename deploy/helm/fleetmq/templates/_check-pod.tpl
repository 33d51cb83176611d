{{/*
The pod template of the upgrade check, which runs `fleetmq cluster preflight`. It starts before the upgrade has created
anything, so it carries the new settings itself, and every Secret and ConfigMap that it names is optional.
*/}}
{{- define "fleetmq.checkPod" -}}
{{- $check := .Values.upgradeCheck | default dict }}
{{- $roles := list "controller" "broker" "gateway" }}
{{- $isSecured := eq .Values.security.mode "secured" }}
{{- $issues := and $isSecured (not .Values.controller.tlsSecret) }}
{{- $scope := dict "root" . "role" "controller" "resources" (include "fleetmq.checkResources" . | fromJson) -}}
metadata:
  labels:
    {{- include "fleetmq.selector" (dict "root" . "role" "upgrade-check") | nindent 4 }}
  annotations:
    {{- /* A service mesh's sidecar would keep the Job from finishing. */}}
    {{- $noSidecar := dict "sidecar.istio.io/inject" "false" "linkerd.io/inject" "disabled" }}
    {{- mustMergeOverwrite $noSidecar ($check.podAnnotations | default dict) | toYaml | nindent 4 }}
    {{- range $role := $roles }}
    fleetmq/{{ $role }}: |
      {{- include "fleetmq.checkedConfig" (dict "root" $ "role" $role) | nindent 6 }}
    {{- end }}
spec:
  restartPolicy: Never
  {{- include "fleetmq.podSettings" $scope | nindent 2 }}
  {{- if $issues }}
  initContainers:
    - name: certificate
      {{- include "fleetmq.container" $scope | nindent 6 }}
      args:
        - sh
        - -ec
        - |
          [ -f /secrets/ca/ca.key ] || exit 0
          cd /secrets/tls
          fleetmq certs node controller --host=localhost --valid-for=1h --dir=/secrets/ca --out=. --force
          mv controller.crt tls.crt
          mv controller.key tls.key
          cp /secrets/ca/ca.crt .
      volumeMounts:
        - { name: ca, mountPath: /secrets/ca, readOnly: true }
        - { name: tls, mountPath: /secrets/tls }
  {{- end }}
  containers:
    - name: check
      {{- include "fleetmq.container" $scope | nindent 6 }}
      args:
        - sh
        - -ec
        - |
          refuse() {
            printf '\nThe upgrade has changed nothing. To upgrade without this check, add --no-hooks.\n' >&2
            exit 1
          }
          if fleetmq cluster --help | grep -q preflight; then
            fleetmq "$@" \
              ${controller_replicas:+--current-controllers=$controller_replicas} \
              ${broker_replicas:+--current-brokers=$broker_replicas} || refuse
            exit
          fi
          echo 'warning: an image before 0.9.0 can check only the settings, and not the node counts' >&2
          for role in controller broker gateway; do
            fleetmq server --role $role --config /etc/fleetmq/$role.yaml --print-config >/dev/null || refuse
          done
        - sh
        - cluster
        - preflight
        - --settings=/etc/fleetmq
        - --controllers={{ .Values.controller.replicas }}
        - --brokers={{ .Values.broker.replicas }}
        - --controller-address={{ include "fleetmq.nodeAddress" (dict "root" . "role" "controller") }}
        - --broker-address={{ include "fleetmq.nodeAddress" (dict "root" . "role" "broker") }}
        {{- if include "fleetmq.joins" . }}
        - --join
        {{- end }}
        {{- if $isSecured }}
        - --certs=/secrets/tls
        {{- end }}
      # The ConfigMaps still have the current `replicas`.
      envFrom:
        {{- range $role := list "controller" "broker" }}
        {{- $owner := dict "root" $ "role" $role }}
        - { prefix: {{ $role }}_, configMapRef: { name: {{ include "fleetmq.currentName" $owner }}, optional: true } }
        {{- end }}
      env: {{ include "fleetmq.checkedEnv" . }}
      terminationMessagePolicy: FallbackToLogsOnError
      volumeMounts:
        - { name: config, mountPath: /etc/fleetmq, readOnly: true }
        {{- if $isSecured }}
        - { name: tls, mountPath: /secrets/tls, readOnly: true }
        {{- end }}
  volumes:
    - name: config
      downwardAPI:
        items:
          {{- range $role := $roles }}
          - { path: {{ $role }}.yaml, fieldRef: { fieldPath: "metadata.annotations['fleetmq/{{ $role }}']" } }
          {{- end }}
    {{- if $issues }}
    - { name: tls, emptyDir: { medium: Memory } }
    {{- $ca := include "fleetmq.secretVolume" (list . "ca" "ca.crt" "ca.key") | fromJson }}
    - {{ merge $ca (dict "secret" (dict "optional" true)) | toJson }}
    {{- else if $isSecured }}
    - { name: tls, secret: { secretName: {{ quote .Values.controller.tlsSecret }}, defaultMode: 288, optional: true } }
    {{- end }}
{{- end }}

{{/*
The check's resources as JSON. If a role has no memory limit, the check has none either, so that it finds the same one as that
role's pods, such as the default of a LimitRange.
*/}}
{{- define "fleetmq.checkResources" -}}
{{- $limits := dict "cpu" "1" "memory" "512Mi" }}
{{- range $role := list "controller" "broker" "gateway" }}
  {{- if not (include "fleetmq.memoryLimit" (index $.Values $role).resources) }}{{ $_ := unset $limits "memory" }}{{ end }}
{{- end }}
{{- $small := dict "requests" (dict "cpu" "100m" "memory" "256Mi") "limits" $limits }}
{{- (.Values.upgradeCheck | default dict).resources | default $small | toJson }}
{{- end }}

{{/* Takes a container's resources, and returns its memory limit in bytes, or nothing. Kubernetes' notation differs from ours. */}}
{{- define "fleetmq.memoryLimit" -}}
{{- with ((. | default dict).limits | default dict).memory }}
  {{- $number := regexFind "^[+0-9.]+([eE][-+]?[0-9]+)?" (toString .) }}
  {{- $units := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 0x400 "Mi" 0x100000 "Gi" 0x40000000 "Ti" 0x10000000000 }}
  {{- with mulf $number (get $units (trimPrefix $number (toString .))) | ceil | int64 }}{{ . }}{{ end }}
{{- end }}
{{- end }}

{{/* A role's configuration file, completed with what its first pod gets from its environment and its cgroup. */}}
{{- define "fleetmq.checkedConfig" -}}
{{- $given := dict }}
{{- /* Defaults shrink under a memory limit, so the check's own must not apply. From 4 GiB, none shrinks. */}}
{{- $limit := include "fleetmq.memoryLimit" (index .root.Values .role).resources }}
{{- if or $limit (include "fleetmq.memoryLimit" (include "fleetmq.checkResources" .root | fromJson)) }}
  {{- $_ := set $given "memory" (dict "limit-bytes" ($limit | default "4GiB")) }}
{{- end }}
{{- if eq .role "controller" }}
  {{- $quorum := dict "peers" (include "fleetmq.controllers" .) }}
  {{- if include "fleetmq.joins" .root }}{{ $_ := set $quorum "join" true }}{{ end }}
  {{- $_ := set $given "quorum" $quorum }}
{{- else }}
  {{- $_ := set $given "controllers" (include "fleetmq.controllers" .) }}
{{- end }}
{{- if ne .role "gateway" }}
  {{- $_ := set $given "node" (dict "id" 1) }}
{{- end }}
{{- if eq .role "broker" }}
  {{- $host := printf "%s-1.%s" (include "fleetmq.name" .) (include "fleetmq.domain" .) }}
  {{- $_ := set $given "advertise" (dict "client" (dict "host" $host) "internal" (dict "host" $host)) }}
{{- end }}
{{- if eq .root.Values.security.mode "secured" }}
  {{- $_ := set $given "security" (dict "tls" (dict "cert" "/secrets/tls/tls.crt" "key" "/secrets/tls/tls.key")) }}
{{- end }}
{{- mustMergeOverwrite $given (include "fleetmq.config" . | fromYaml) | toYaml }}
{{- end }}

{{/*
The value `env` as JSON, since its variables can be settings too. NODE_OPTIONS is left out, because it may load a file from a
volume that only the services mount, and so is a variable that refers to one of their containers, or that would state
the check's own memory limit.
*/}}
{{- define "fleetmq.checkedEnv" -}}
{{- $variables := list }}
{{- range $variable := deepCopy (.Values.env | default list) }}
  {{- range $kind, $source := $variable.valueFrom }}
    {{- if has $kind (list "secretKeyRef" "configMapKeyRef") }}{{ $_ := set $source "optional" true }}{{ end }}
  {{- end }}
  {{- $resource := dig "valueFrom" "resourceFieldRef" dict $variable }}
  {{- $isOwnLimit := and $resource (eq $variable.name "FLEETMQ_MEMORY_LIMIT_BYTES") }}
  {{- $isForService := or (eq $variable.name "NODE_OPTIONS") $resource.containerName $isOwnLimit }}
  {{- if not $isForService }}{{ $variables = append $variables $variable }}{{ end }}
{{- end }}
{{- toJson $variables }}
{{- end }}
