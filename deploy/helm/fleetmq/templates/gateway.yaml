{{- $scope := dict "root" . "role" "gateway" }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "fleetmq.metadata" $scope | nindent 2 }}
spec:
  replicas: {{ .Values.gateway.replicas }}
  selector:
    matchLabels:
      {{- include "fleetmq.selector" $scope | nindent 6 }}
  template:
    {{- include "fleetmq.pod" $scope | nindent 4 }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "fleetmq.metadata" $scope | nindent 2 }}
  annotations: {{ toJson .Values.gateway.service.annotations }}
spec:
  type: {{ .Values.gateway.service.type }}
  selector:
    {{- include "fleetmq.selector" $scope | nindent 4 }}
  # The ops listener has no authentication, so it is not part of a Service that may be public.
  ports:
    - { name: client, port: {{ .Values.gateway.service.port }}, targetPort: client }
    {{- $kafka := include "fleetmq.kafka" . | fromYaml }}
    {{- if $kafka.host }}
    - { name: kafka, port: {{ $kafka.port }}, targetPort: kafka }
    {{- end }}
