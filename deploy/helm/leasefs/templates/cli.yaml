{{- if .Values.cli.enabled }}
{{- with dict "root" . "name" "cli" "values" .Values.cli "identity" "admin" }}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "leasefs.metadata" . | nindent 2 }}
spec:
  {{- include "leasefs.pod" . | nindent 2 }}
      containers:
        - name: cli
          {{- include "leasefs.container" . | nindent 10 }}
          securityContext: {{- include "leasefs.unprivileged" . | nindent 12 }}
          command: [tini, --, sleep, infinity]
          workingDir: /tmp
          env: {{- include "leasefs.env" . | nindent 12 }}
          volumeMounts: {{- include "leasefs.mounts" . | nindent 12 }}
        {{- include "leasefs.renewer" . | nindent 8 }}
      volumes: {{- include "leasefs.volumes" . | nindent 8 }}
{{- end }}
{{- end }}
