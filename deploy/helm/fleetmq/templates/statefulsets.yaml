{{- range $role := list "controller" "broker" }}
{{- $scope := dict "root" $ "role" $role }}
{{- $values := index $.Values $role }}
{{- $name := include "fleetmq.name" $scope }}
{{- if and (eq $role "controller") (not (include "fleetmq.joins" $)) }}
  {{- /* This also applies without the upgrade check. A controller that still has its volume is returning, and is not new. */}}
  {{- $running := dig "spec" "replicas" 0 (lookup "apps/v1" "StatefulSet" $.Release.Namespace $name) | int }}
  {{- range $id := untilStep (int (add1 $running)) (int (add1 $values.replicas)) 1 }}
    {{- if and $running (not (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" $name $id))) }}
      {{- fail "new controllers must join the existing quorum: set controller.config.quorum.join=true, then run \"fleetmq controller add\" for each" }}
    {{- end }}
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
  # Nodes must reach each other in order to become ready, and while they shut down. A broker with a full disk is not
  # ready either, but gateways must still reach it for reads and deletions.
  publishNotReadyAddresses: true
  selector:
    {{- include "fleetmq.selector" $scope | nindent 4 }}
  ports:
    {{- range $listener, $port := (include "fleetmq.ports" $scope | fromYaml).ports }}
    - { name: {{ $listener }}, port: {{ $port }}, targetPort: {{ $listener }} }
    {{- end }}
{{- end }}
