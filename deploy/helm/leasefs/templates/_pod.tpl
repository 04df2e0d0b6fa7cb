{{/*
What all pods share. These templates take a component, which is a dict of:

  root       the root context
  name       such as "master"
  values     its section of the values
  identity   the name in its certificate, if it has one; $(NUMBER) is a server's number
  hosts      the names in the certificate of an S3 gateway that serves HTTPS with it
  server     true for masters and chunkservers
  usesApi    true if it calls the Kubernetes API
  onHost     true if it runs as root with the node's directories; platforms assign no user to such a pod
*/}}

{{/* A workload's selector and the beginning of its pod template. The caller continues the pod's spec. */}}
{{- define "leasefs.pod" -}}
selector:
  matchLabels: {{- include "leasefs.labels" . | nindent 4 }}
{{ include "leasefs.podTemplate" . }}
{{- end }}

{{- define "leasefs.podTemplate" -}}
template:
  metadata:
    labels: {{- include "leasefs.labels" . | nindent 6 }}
    annotations:
      kubectl.kubernetes.io/default-container: {{ .name }}
      {{- with .values.podAnnotations }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
  spec:
    automountServiceAccountToken: {{ .usesApi | default false }}
    # Their variables would start with LEASEFS_, as settings do.
    enableServiceLinks: false
    # A service gives up its own shutdown after 60 s.
    terminationGracePeriodSeconds: 70
    securityContext:
      runAsNonRoot: true
      {{- $user := empty .onHost | ternary .root.Values.userId 10001 }}
      {{- if not (kindIs "string" $user) }}
      runAsUser: {{ int64 $user }}
      runAsGroup: {{ int64 $user }}
      fsGroup: {{ int64 $user }}
      {{- end }}
      fsGroupChangePolicy: OnRootMismatch
      seccompProfile: {type: RuntimeDefault}
    {{- with pick .values "nodeSelector" "tolerations" "priorityClassName" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    {{- with .root.Values.imagePullSecrets }}
    imagePullSecrets:
      {{- range . }}
      - name: {{ quote . }}
      {{- end }}
    {{- end }}
    {{- if and .identity (not .root.Values.tls.secrets) }}
    initContainers:
      - name: certificate
        {{- include "leasefs.container" . | nindent 8 }}
        {{- include "leasefs.issuer" (list . "once") | nindent 8 }}
    {{- end }}
{{- end }}

{{/* The last of a pod's containers. It only runs Java for a moment after the CA has changed. */}}
{{- define "leasefs.renewer" -}}
{{- if not .root.Values.tls.secrets -}}
- name: renewer
  {{- include "leasefs.container" (dict "root" .root "values" .root.Values.tls.renewer) | nindent 2 }}
  {{- include "leasefs.issuer" (list . "watch") | nindent 2 }}
{{- end }}
{{- end }}

{{/* Helm's own functions cannot put a role into a certificate. Takes a list of a component and the script's mode. */}}
{{- define "leasefs.issuer" -}}
{{- with first . -}}
securityContext: {{- include "leasefs.unprivileged" . | nindent 2 }}
workingDir: /tmp
command: {{- include "leasefs.script" (list .root "certificate.sh") | nindent 2 }}
args:
  - {{ last $ }}
  - {{ .identity }}
  {{- if .server }}
  - --role={{ .name }}
  - --host={{ include "leasefs.host" (list .root .name "$(NUMBER)") }},localhost,127.0.0.1
env: {{- include "leasefs.number" . | nindent 2 }}
  {{- else }}
  - --role=admin
  {{- with .hosts }}
  - --host={{ join "," . }}
  {{- end }}
env:
  # For the contexts of users.
  - {name: LEASEFS_MASTER, value: {{ include "leasefs.masters" .root | quote }}}
  {{- end }}
volumeMounts:
  - {name: ca, mountPath: /ca, readOnly: true}
  {{- if not .root.Values.tls.caSecret }}
  - {name: renewed-ca, mountPath: /renewed-ca, readOnly: true}
  {{- end }}
  - {name: issuer, mountPath: /tmp}
  - {name: tls, mountPath: /tls}
{{- end }}
{{- end }}

{{/* The command that runs a script. Takes a list of the root context and a name in files/. */}}
{{- define "leasefs.script" -}}
{{ list "tini" "-sg" "--" "bash" "-c" ((first .).Files.Get (print "files/" (last .)) | replace "\r" "") (last .) | toYaml }}
{{- end }}

{{- define "leasefs.container" -}}
image: {{ .root.Values.image | quote }}
imagePullPolicy: {{ .root.Values.imagePullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
resources: {{- toYaml .values.resources | nindent 2 }}
{{- end }}

{{- define "leasefs.unprivileged" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: {drop: [ALL]}
{{- end }}

{{- define "leasefs.number" -}}
- name: NUMBER
  valueFrom:
    fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}
{{- end }}

{{- define "leasefs.env" -}}
- name: NODE
  valueFrom:
    fieldRef: {fieldPath: spec.nodeName}
{{- if .server }}
{{ include "leasefs.number" . }}
{{- end }}
{{- with .root.Values.javaOptions }}
- {name: LEASEFS_OPTS, value: {{ quote . }}}
{{- end }}
{{- if .identity }}
- {name: LEASEFS_MASTER, value: {{ include "leasefs.masters" .root | quote }}}
- {name: LEASEFS_TLS_CERT, value: /tls/{{ .identity }}.crt}
- {name: LEASEFS_TLS_KEY, value: /tls/{{ .identity }}.key}
- {name: LEASEFS_TLS_CA, value: /tls/ca.crt}
{{- end }}
{{- end }}

{{/* The user's settings become flags, which override the chart's variables and are refused if unknown. */}}
{{- define "leasefs.args" -}}
- {{ .name }}
{{- range $key, $value := .values.settings }}
- {{ printf "--%s=%s" (replace "." "-" $key) (kindIs "string" $value | ternary $value (toJson $value)) | quote }}
{{- end }}
{{- end }}

{{- define "leasefs.probes" -}}
livenessProbe:
  {{- if .server }}
  httpGet: {path: /live, port: admin, scheme: HTTPS}
  {{- else }}
  exec: {command: [leasefs-health, --live, "9801"]}
  {{- end }}
  periodSeconds: 20
  timeoutSeconds: 10
  failureThreshold: 9
readinessProbe:
  {{- if .server }}
  httpGet: {path: /health, port: admin, scheme: HTTPS}
  {{- else }}
  exec: {command: [leasefs-health, "9801"]}
  {{- end }}
  periodSeconds: 5
  timeoutSeconds: 5
  {{- if .server }}
  # Unlike minReadySeconds, this also delays evictions.
  successThreshold: {{ div (add .root.Values.settleSeconds 4) 5 | add1 }}
  {{- end }}
{{- end }}

{{/* Netty unpacks its native libraries into /tmp. */}}
{{- define "leasefs.mounts" -}}
- {name: tmp, mountPath: /tmp}
{{- if .identity }}
- {name: tls, mountPath: /tls, readOnly: true}
{{- end }}
{{- end }}

{{- define "leasefs.volumes" -}}
- {name: tmp, emptyDir: {}}
{{- if and .identity .root.Values.tls.secrets }}
- name: tls
  secret:
    defaultMode: 0440
    {{- if .server }}
    secretName: {{ get .root.Values.tls.secrets .name | quote }}
    {{- else }}
    secretName: {{ .root.Values.tls.secrets.client | quote }}
    items:
      {{- range list "ca.crt" (print .identity ".crt") (print .identity ".key") }}
      - {key: {{ . }}, path: {{ . }}}
      {{- end }}
    {{- end }}
{{- else if .identity }}
- {name: tls, emptyDir: {medium: Memory}}
- {name: issuer, emptyDir: {medium: Memory}}
{{- $items := "[{key: tls.crt, path: ca.crt}, {key: tls.key, path: ca.key}]" }}
- name: ca
  secret:
    defaultMode: 0440
    secretName: {{ include "leasefs.caSecret" .root | quote }}
    items: {{ $items }}
{{- if not .root.Values.tls.caSecret }}
# The chart's own Secret is immutable. This one takes its place once the operator creates it.
- name: renewed-ca
  secret:
    defaultMode: 0440
    secretName: {{ include "leasefs.caSecret" .root }}-renewed
    optional: true
    items: {{ $items }}
{{- end }}
{{- end }}
{{- end }}

{{/* Spreads a component's pods over nodes and zones. */}}
{{- define "leasefs.spread" -}}
{{- $selector := dict "matchLabels" (include "leasefs.labels" . | fromYaml) -}}
affinity:
  podAntiAffinity:
    {{- if and .server (eq .root.Values.antiAffinity "required") }}
    requiredDuringSchedulingIgnoredDuringExecution:
      - topologyKey: kubernetes.io/hostname
        labelSelector: {{- toYaml $selector | nindent 10 }}
    {{- else }}
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm:
          topologyKey: kubernetes.io/hostname
          labelSelector: {{- toYaml $selector | nindent 12 }}
    {{- end }}
topologySpreadConstraints:
  - topologyKey: topology.kubernetes.io/zone
    maxSkew: 1
    whenUnsatisfiable: ScheduleAnyway
    labelSelector: {{- toYaml $selector | nindent 6 }}
{{- end }}

{{- define "leasefs.disruptionBudget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "leasefs.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "leasefs.labels" . | nindent 6 }}
{{- end }}
