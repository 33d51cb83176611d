{{- range $role := list "controller" "broker" "gateway" }}
{{- $scope := dict "root" $ "role" $role }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "fleetmq.metadata" $scope | nindent 2 }}
data:
  replicas: {{ (index $.Values $role).replicas | quote }}
  {{ $role }}.yaml: |
    {{- include "fleetmq.config" $scope | nindent 4 }}
{{- end }}
