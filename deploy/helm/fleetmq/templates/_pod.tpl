{{/* The pod template of a role. Only the init container that issues the pod's certificate can read the CA's key. */}}
{{- define "fleetmq.pod" -}}
{{- $all := .root.Values }}
{{- $values := index $all .role }}
{{- $ports := (include "fleetmq.ports" . | fromYaml).ports }}
{{- $hasId := ne .role "gateway" }}
{{- $isSecured := eq $all.security.mode "secured" }}
{{- $issues := and $isSecured (not $values.tlsSecret) }}
{{- $hasPassword := and $isSecured (eq .role "controller") }}
{{- $backup := ternary (include "fleetmq.backup" .root | fromYaml) dict (eq .role "broker") }}
{{- $host := printf "$(POD_NAME).%s" (include "fleetmq.domain" .) -}}
metadata:
  labels:
    {{- include "fleetmq.selector" . | nindent 4 }}
  annotations:
    {{- $scrape := dict "prometheus.io/scrape" "true" "prometheus.io/port" (toString $ports.ops) }}
    {{- mustMergeOverwrite $scrape $values.podAnnotations | toYaml | nindent 4 }}
    # The pod mounts this as its configuration file, so it keeps the settings of its own revision.
    fleetmq/config: |
      {{- include "fleetmq.config" . | nindent 6 }}
spec:
  {{- include "fleetmq.podSettings" . | nindent 2 }}
  {{- if $backup.serviceAccountAnnotations }}
  serviceAccountName: {{ include "fleetmq.name" . }}
  {{- end }}
  terminationGracePeriodSeconds: 80
  affinity:
    {{- if $values.affinity }}
    {{- toYaml $values.affinity | nindent 4 }}
    {{- else }}
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels:
                {{- include "fleetmq.selector" . | nindent 16 }}
    {{- end }}
  {{- if $issues }}
  initContainers:
    - name: certificate
      {{- include "fleetmq.container" . | nindent 6 }}
      args:
        - certs
        - node
        - {{ .role }}
        {{- if $hasId }}
        - $(FLEETMQ_NODE_ID)
        - --host={{ $host }},{{ include "fleetmq.domain" . }}
        {{- else }}
        {{- $name := include "fleetmq.name" . }}
        {{- $namespaced := printf "%s.%s" $name .root.Release.Namespace }}
        {{- $hosts := list $name $namespaced (printf "%s.svc" $namespaced) (include "fleetmq.domain" .) "localhost" "127.0.0.1" }}
        {{- $hosts = append (concat $hosts $values.hosts) (include "fleetmq.kafka" .root | fromYaml).host }}
        - {{ printf "--host=%s" ($hosts | compact | uniq | join ",") | quote }}
        {{- end }}
        # Nothing renews the certificate of a running pod, and its key is deleted with the pod.
        - --valid-for=3650d
        - --dir=/secrets/ca
        - --out=/secrets/tls
        - --force
      {{- if $hasId }}
      env:
        {{- include "fleetmq.identity" . | nindent 8 }}
      {{- end }}
      volumeMounts:
        - { name: ca, mountPath: /secrets/ca, readOnly: true }
        - { name: tls, mountPath: /secrets/tls }
  {{- end }}
  containers:
    - name: {{ .role }}
      {{- include "fleetmq.container" . | nindent 6 }}
      args: [server, --role, {{ .role }}, --config, /etc/fleetmq/{{ .role }}.yaml]
      env:
        {{- if $hasId }}
        {{- include "fleetmq.identity" . | nindent 8 }}
        {{- end }}
        {{- if eq .role "broker" }}
        - { name: FLEETMQ_ADVERTISE_CLIENT_HOST, value: {{ quote $host }} }
        - { name: FLEETMQ_ADVERTISE_INTERNAL_HOST, value: {{ quote $host }} }
        {{- end }}
        {{- if $isSecured }}
        {{- $file := ternary (printf "%s%s" .role (ternary "-$(FLEETMQ_NODE_ID)" "" $hasId)) "tls" $issues }}
        - { name: FLEETMQ_SECURITY_TLS_CERT, value: '/secrets/tls/{{ $file }}.crt' }
        - { name: FLEETMQ_SECURITY_TLS_KEY, value: '/secrets/tls/{{ $file }}.key' }
        {{- end }}
        {{- include "fleetmq.membership" . | nindent 8 }}
        # The image's entry point looks for other settings if these are invalid.
        - { name: POD_SETTINGS, value: /etc/fleetmq/{{ .role }}.yaml }
        {{- range $all.env }}
        - {{ toJson . }}
        {{- end }}
      {{- with $backup.existingSecret }}
      envFrom: [{ secretRef: { name: {{ quote . }} } }]
      {{- end }}
      ports:
        {{- range $name, $port := $ports }}
        - { name: {{ $name }}, containerPort: {{ $port }} }
        {{- end }}
      # Readiness depends on the controllers, so it must never restart a pod.
      startupProbe: { httpGet: { path: /livez, port: ops }, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 150 }
      livenessProbe: { httpGet: { path: /livez, port: ops }, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
      {{- if and $hasId (eq (include "fleetmq.podManagementPolicy" .) "OrderedReady") }}
      readinessProbe:
        exec: { command: [bash, -c, {{ include "fleetmq.orderedReadiness" . | quote }}] }
        periodSeconds: 5
        timeoutSeconds: 5
        failureThreshold: 1
      {{- else }}
      readinessProbe: { httpGet: { path: /readyz, port: ops }, periodSeconds: 5, timeoutSeconds: 5 }
      {{- end }}
      {{- if not $hasId }}
      # Keeps serving until the Service has stopped sending connections here.
      lifecycle: { preStop: { exec: { command: [sleep, '5'] } } }
      {{- end }}
      volumeMounts:
        - { name: config, mountPath: /etc/fleetmq, readOnly: true }
        {{- if $hasId }}
        - { name: data, mountPath: /data }
        {{- end }}
        {{- if $isSecured }}
        - { name: tls, mountPath: /secrets/tls, readOnly: true }
        {{- end }}
        {{- if $issues }}
        - { name: cluster, mountPath: /secrets/cluster, readOnly: true }
        {{- end }}
        {{- if $hasPassword }}
        - { name: admin, mountPath: /secrets/admin, readOnly: true }
        {{- end }}
        {{- range $values.extraVolumeMounts }}
        - {{ toJson . }}
        {{- end }}
  volumes:
    - name: config
      projected:
        sources:
          - downwardAPI:
              items: [{ path: {{ .role }}.yaml, fieldRef: { fieldPath: "metadata.annotations['fleetmq/config']" } }]
          - configMap: { name: {{ include "fleetmq.currentName" . }} }
    {{- if $issues }}
    - { name: tls, emptyDir: { medium: Memory } }
    - {{ include "fleetmq.secretVolume" (list .root "ca" "ca.crt" "ca.key") }}
    - {{ include "fleetmq.secretVolume" (list .root "cluster" "ca.crt") }}
    {{- else if $isSecured }}
    - { name: tls, secret: { secretName: {{ quote $values.tlsSecret }}, defaultMode: 288 } }
    {{- end }}
    {{- if $hasPassword }}
    - {{ include "fleetmq.secretVolume" (list .root "admin" "admin.password") }}
    {{- end }}
    {{- range $values.extraVolumes }}
    - {{ toJson . }}
    {{- end }}
{{- end }}

{{/* The part of a role's pod specification that the upgrade check needs too. */}}
{{- define "fleetmq.podSettings" -}}
{{- $all := .root.Values }}
{{- $values := index $all .role -}}
# Service links would add variables such as FLEETMQ_GATEWAY_PORT, which FleetMQ rejects as unknown settings.
enableServiceLinks: false
automountServiceAccountToken: false
{{- /* `helm upgrade --reuse-values` does not supply the defaults of values that the previous chart lacked. */}}
{{- $user := dict "runAsNonRoot" true "runAsUser" 1000 "runAsGroup" 1000 "fsGroup" 1000 "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
securityContext: {{ $all.podSecurityContext | default $user | toJson }}
imagePullSecrets: {{ toJson $all.image.pullSecrets }}
nodeSelector: {{ toJson $values.nodeSelector }}
tolerations: {{ toJson $values.tolerations }}
{{- end }}

{{/* The policy of a running StatefulSet cannot be changed. */}}
{{- define "fleetmq.podManagementPolicy" -}}
{{- $running := lookup "apps/v1" "StatefulSet" .root.Release.Namespace (include "fleetmq.name" .) }}
{{- dig "spec" "podManagementPolicy" (.root.Values.podManagementPolicy | default "OrderedReady") $running }}
{{- end }}

{{/*
OrderedReady creates a pod only when those before it are ready, but no controller is ready without a majority. A pod
therefore also counts as ready while a later one is missing from DNS. An update needs every pod to exist, so it still waits
for real readiness. The number of pods comes from the ConfigMap, so that scaling does not change the pod template.

A pod beyond that number counts as ready too. Otherwise two removed controllers would each wait for the other to be deleted.
*/}}
{{- define "fleetmq.orderedReadiness" -}}
{{- $domain := include "fleetmq.domain" . -}}
/app/deploy/healthcheck.sh {{ (include "fleetmq.ports" . | fromYaml).ports.ops }} /readyz && exit 0
read -r replicas </etc/fleetmq/replicas
((FLEETMQ_NODE_ID > replicas)) && exit 0
getent hosts "$POD_NAME.{{ $domain }}." >/dev/null || exit 1
for ((id = FLEETMQ_NODE_ID + 1; id <= replicas; id++)); do
  getent hosts "{{ include "fleetmq.name" . }}-$id.{{ $domain }}." >/dev/null || exit 0
done
exit 1
{{- end }}

{{- define "fleetmq.container" -}}
{{- $image := .root.Values.image -}}
image: {{ printf "%s:%s" $image.repository $image.tag | quote }}
imagePullPolicy: {{ $image.pullPolicy }}
resources: {{ .resources | default (index .root.Values .role).resources | toJson }}
securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
{{- end }}

{{- define "fleetmq.identity" -}}
- { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
- { name: FLEETMQ_NODE_ID, valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } } }
{{- end }}

{{/* Takes `list $ NAME KEY...`: a volume with only those keys of the cluster's Secret. Mode 288 is 0440. */}}
{{- define "fleetmq.secretVolume" -}}
{{- $items := list }}
{{- range slice . 2 }}{{ $items = append $items (dict "key" . "path" .) }}{{ end }}
{{- $secret := dict "secretName" (include "fleetmq.secretName" (first .)) "defaultMode" 288 "items" $items }}
{{- dict "name" (index . 1) "secret" $secret | toJson }}
{{- end }}
