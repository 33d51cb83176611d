{{- range $role := list "controller" "broker" "gateway" }}
{{- $scope := dict "root" $ "role" $role }}
{{- $replicas := (index $.Values $role).replicas | toString }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "fleetmq.metadata" (dict "root" $ "role" $role "name" (include "fleetmq.currentName" $scope)) | nindent 2 }}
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
{{- end }}
