{{/* Each cluster has its own CA, so each context has its own three files. */}}
{{- define "leasefs.mirrorContexts" -}}
current: here
contexts:
  here:
    masters: {{ include "leasefs.masters" . | splitList "," | toJson }}
    tls-cert: /tls/mirror.crt
    tls-key: /tls/mirror.key
    tls-ca: /tls/ca.crt
  peer:
    masters: {{ toJson .Values.mirror.peer.masters }}
    tls-cert: /peer/tls.crt
    tls-key: /peer/tls.key
    tls-ca: /peer/ca.crt
{{- end }}

{{- range $name, $mirror := (.Values.mirror).directories }}
{{- /* The file of contexts is an annotation, so that a change to it replaces the pod. */}}
{{- $annotations := dict "leasefs.io/contexts" (include "leasefs.mirrorContexts" $) }}
{{- $values := merge (dict "podAnnotations" $annotations) $.Values.mirror }}
{{- with dict "root" $ "name" (print "mirror-" $name) "values" $values "identity" "mirror" }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "leasefs.metadata" . | nindent 2 }}
spec:
  {{- include "leasefs.pod" . | nindent 2 }}
      containers:
        - name: {{ .name }}
          {{- include "leasefs.container" . | nindent 10 }}
          securityContext: {{- include "leasefs.unprivileged" . | nindent 12 }}
          args:
            - mirror
            - run
            - {{ quote $mirror.source }}
            - {{ quote $mirror.standby }}
            {{- range $key, $value := pick $mirror "every" "maxLag" "bwlimit" }}
            - --{{ kebabcase $key }}={{ $value }}
            {{- end }}
          env:
            {{- include "leasefs.env" (omit . "identity") | nindent 12 }}
            - {name: LEASEFS_CONFIG, value: /contexts/config.yaml}
          volumeMounts:
            {{- include "leasefs.mounts" . | nindent 12 }}
            - {name: contexts, mountPath: /contexts, readOnly: true}
            - {name: peer, mountPath: /peer, readOnly: true}
        {{- include "leasefs.renewer" . | nindent 8 }}
      volumes:
        {{- include "leasefs.volumes" . | nindent 8 }}
        - name: contexts
          downwardAPI:
            items:
              - path: config.yaml
                fieldRef: {fieldPath: "metadata.annotations['leasefs.io/contexts']"}
        - name: peer
          secret: {secretName: {{ quote .values.peer.secret }}, defaultMode: 0440}
{{- end }}
{{- end }}
