{{- /* `helm upgrade --reuse-values` does not supply the defaults of values that the previous chart lacked. */}}
{{- $check := .Values.upgradeCheck | default dict }}
{{- if dig "enabled" true $check }}
{{- $pod := include "fleetmq.checkPod" . }}
{{- /* A Job's template cannot change, so `kubectl apply` needs another name for another template. */}}
{{- $name := printf "%s-check-%s" (include "fleetmq.fullname" .) (sha256sum $pod | trunc 8) -}}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "fleetmq.metadata" (dict "root" . "role" "upgrade-check" "name" $name) | nindent 2 }}
  annotations:
    # A rollback is not checked, because it is how an operator undoes a mistake.
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed,hook-succeeded
spec:
  backoffLimit: 0
  activeDeadlineSeconds: {{ $check.timeoutSeconds | default 240 }}
  ttlSecondsAfterFinished: 3600
  template:
    {{- $pod | nindent 4 }}
{{- end }}
