{{- with (include "fleetmq.backup" . | fromYaml).serviceAccountAnnotations }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "fleetmq.metadata" (dict "root" $ "role" "broker") | nindent 2 }}
  annotations: {{ toJson . }}
{{- end }}
