{{- range $role := list "controller" "broker" "gateway" }}
{{- $scope := dict "root" $ "role" $role }}
{{- $replicas := (index $.Values $role).replicas | toString }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "fleetmq.metadata" (dict "root" $ "role" $role "name" (include "fleetmq.currentName" $scope)) | nindent 2 }}
  annotations:
    # During a rollback to the chart of 0.8.0 or earlier, the pods that it has not reached still need this.
    helm.sh/resource-policy: keep
data:
  replicas: {{ quote $replicas }}
  controllers: {{ include "fleetmq.controllers" $scope | quote }}
  {{- if and (eq $role "controller") (include "fleetmq.joins" $) }}
  join: 'true'
  {{- end }}
  latest.yaml: |
    {{- include "fleetmq.config" $scope | nindent 4 }}
  {{- with (include "fleetmq.previousConfig" $scope) }}
  previous.yaml: {{ toJson . }}
  {{- end }}

{{- /*
Pods of the chart of 0.8.0 or earlier read their settings from this ConfigMap. Helm would delete it if it were not rendered, so
it is repeated as it is. Where `lookup` finds nothing, as with `helm template`, the existing one is left alone.
*/}}
{{- with (lookup "v1" "ConfigMap" $.Release.Namespace (include "fleetmq.name" $scope)) }}
{{- if eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" .) $.Release.Name }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "fleetmq.metadata" $scope | nindent 2 }}
data:
  {{- merge (dict "replicas" $replicas) .data | toYaml | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}
