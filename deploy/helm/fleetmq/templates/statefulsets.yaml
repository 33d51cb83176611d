{{- range $role := list "controller" "broker" }}
{{- $scope := dict "root" $ "role" $role }}
{{- $values := index $.Values $role }}
{{- $name := include "fleetmq.name" $scope }}
{{- if eq $role "controller" }}
  {{- $running := dig "spec" "replicas" 0 (lookup "apps/v1" "StatefulSet" $.Release.Namespace $name) | int }}
  {{- if and $running (gt (int $values.replicas) $running) (not (dig "quorum" "join" false $values.config)) }}
    {{- fail "new controllers must join the existing quorum: set controller.config.quorum.join=true, then run \"fleetmq controller add\" for each" }}
  {{- end }}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "fleetmq.metadata" $scope | nindent 2 }}
spec:
  serviceName: {{ $name }}
  replicas: {{ $values.replicas }}
  # A pod's ordinal is its node.id, which starts at 1.
  ordinals: { start: 1 }
  # Only OrderedReady makes an update wait for every other pod, and for minReadySeconds.
  podManagementPolicy: {{ include "fleetmq.podManagementPolicy" $scope }}
  minReadySeconds: {{ $values.minReadySeconds | default 0 }}
  selector:
    matchLabels:
      {{- include "fleetmq.selector" $scope | nindent 6 }}
  template:
    {{- include "fleetmq.pod" $scope | nindent 4 }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: { requests: { storage: {{ quote $values.storage.size }} } }
---
apiVersion: v1
kind: Service
metadata:
  {{- include "fleetmq.metadata" $scope | nindent 2 }}
spec:
  clusterIP: None
  # Nodes must reach each other in order to become ready, and while they shut down.
  publishNotReadyAddresses: true
  selector:
    {{- include "fleetmq.selector" $scope | nindent 4 }}
  ports:
    {{- range $listener, $port := (include "fleetmq.ports" $scope | fromYaml).ports }}
    - { name: {{ $listener }}, port: {{ $port }}, targetPort: {{ $listener }} }
    {{- end }}
{{- end }}
