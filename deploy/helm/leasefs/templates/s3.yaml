{{- if .Values.s3.enabled }}
{{- if and .Values.s3.plainHttp .Values.s3.httpsSecret }}
{{- fail "s3.plainHttp and s3.httpsSecret are both set: choose one" }}
{{- end }}
{{- $service := print (include "leasefs.name" .) "-s3" }}
{{- $host := print $service "." (include "leasefs.domain" .) }}
{{- $hosts := list }}
{{- if not (or .Values.s3.plainHttp .Values.s3.httpsSecret) }}
{{- $short := print $service "." .Release.Namespace }}
{{- $hosts = list $host (print "*." $host) (print $short ".svc") $short $service "localhost" "127.0.0.1" }}
{{- end }}
{{- with dict "root" . "name" "s3" "values" .Values.s3 "identity" "s3" "hosts" $hosts }}
apiVersion: v1
kind: Service
metadata: {{- include "leasefs.metadata" . | nindent 2 }}
spec:
  type: {{ .values.serviceType }}
  selector: {{- include "leasefs.labels" . | nindent 4 }}
  ports:
    - {name: s3, port: 9000}
---
{{ include "leasefs.disruptionBudget" . }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "leasefs.metadata" . | nindent 2 }}
spec:
  replicas: {{ .values.replicas }}
  strategy:
    rollingUpdate: {maxUnavailable: 0}
  {{- include "leasefs.pod" . | nindent 2 }}
      {{- include "leasefs.spread" . | nindent 6 }}
      containers:
        - name: s3
          {{- include "leasefs.container" . | nindent 10 }}
          securityContext: {{- include "leasefs.unprivileged" . | nindent 12 }}
          args: {{- include "leasefs.args" . | nindent 12 }}
          env:
            {{- include "leasefs.env" . | nindent 12 }}
            - {name: LEASEFS_LISTEN, value: "0.0.0.0:9000"}
            # This port has no TLS, so the probes run inside the container.
            - {name: LEASEFS_ADMIN, value: "127.0.0.1:9801"}
            - {name: LEASEFS_DOMAIN, value: {{ $host }}}
            - {name: LEASEFS_KEYS, value: /keys/keys}
            - {name: LEASEFS_PRIVATE_BUCKETS, value: "true"}
            {{- if .values.httpsSecret }}
            - {name: LEASEFS_HTTPS_CERT, value: /https/tls.crt}
            - {name: LEASEFS_HTTPS_KEY, value: /https/tls.key}
            {{- else if .values.plainHttp }}
            - {name: LEASEFS_INSECURE, value: "true"}
            {{- else }}
            - {name: LEASEFS_HTTPS_CERT, value: /tls/s3.crt}
            - {name: LEASEFS_HTTPS_KEY, value: /tls/s3.key}
            {{- end }}
          ports:
            - {name: s3, containerPort: 9000}
            - {name: admin, containerPort: 9801}
          {{- include "leasefs.probes" . | nindent 10 }}
          lifecycle:
            # Requests keep arriving until every node has removed the pod from the Service.
            preStop:
              exec: {command: [sleep, "5"]}
          volumeMounts:
            {{- include "leasefs.mounts" . | nindent 12 }}
            - {name: keys, mountPath: /keys, readOnly: true}
            {{- if .values.httpsSecret }}
            - {name: https, mountPath: /https, readOnly: true}
            {{- end }}
        {{- include "leasefs.renewer" . | nindent 8 }}
      volumes:
        {{- include "leasefs.volumes" . | nindent 8 }}
        - name: keys
          secret: {secretName: {{ quote .values.keysSecret }}, defaultMode: 0440}
        {{- with .values.httpsSecret }}
        - name: https
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
{{- end }}
{{- end }}
