{{- /* Only the masters know which chunkservers are drained, so a Job asks them before Helm changes anything. */}}
{{- $next := add1 .Values.chunkserver.replicas }}
{{- $pod := lookup "v1" "Pod" .Release.Namespace (printf "%s-chunkserver-%d" (include "leasefs.name" .) $next) }}
{{- with dict "root" . "name" "drain-check" "values" .Values.cli "identity" "admin" }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "leasefs.metadata" . | nindent 2 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 600
  ttlSecondsAfterFinished: 3600
  {{- include "leasefs.podTemplate" . | nindent 2 }}
      restartPolicy: Never
      containers:
        - name: drain-check
          {{- include "leasefs.container" . | nindent 10 }}
          securityContext: {{- include "leasefs.unprivileged" . | nindent 12 }}
          command: {{- include "leasefs.script" (list $ "drain-check.sh") | nindent 12 }}
          args:
            - {{ quote $.Values.chunkserver.replicas }}
            - {{ include "leasefs.host" (list $ "chunkserver" $next) }}
            - {{ empty $pod | ternary "unknown" "exists" }}
          env: {{- include "leasefs.env" . | nindent 12 }}
          volumeMounts: {{- include "leasefs.mounts" . | nindent 12 }}
      volumes: {{- include "leasefs.volumes" . | nindent 8 }}
{{- end }}
