{{- if and .Values.csi.enabled .Values.csi.controller.enabled }}
{{- $class := .Values.csi.storageClass }}
{{- /* The sidecars to run, with their own flags. */}}
{{- $sidecars := dict "provisioner" (list "--extra-create-metadata") }}
{{- if $class.allowVolumeExpansion }}
{{- $_ := set $sidecars "resizer" (list "--handle-volume-inuse-error=false") }}
{{- end }}
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: {{ quote $class.name }}
provisioner: csi.leasefs.io
{{- range $field, $value := omit $class "name" }}
{{- /* The API server would take an empty map for a change, and refuse every upgrade. */}}
{{- if or $value (kindIs "bool" $value) }}
{{ dict $field $value | toYaml }}
{{- end }}
{{- end }}
{{- if .Capabilities.APIVersions.Has "snapshot.storage.k8s.io/v1" }}
{{- $_ := set $sidecars "snapshotter" list }}
---
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshotClass
metadata:
  name: {{ quote $class.name }}
driver: csi.leasefs.io
deletionPolicy: {{ $class.reclaimPolicy }}
{{- end }}
{{- with dict "root" . "name" "csi-controller" "values" .Values.csi.controller "identity" "csi" "usesApi" true }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "leasefs.metadata" . | nindent 2 }}
spec:
  strategy: {type: Recreate}
  {{- include "leasefs.pod" . | nindent 2 }}
      serviceAccountName: {{ include "leasefs.name" $ }}-csi-controller
      containers:
        - name: csi-controller
          {{- include "leasefs.container" . | nindent 10 }}
          securityContext: {{- include "leasefs.unprivileged" . | nindent 12 }}
          args: [csi, controller, "--endpoint=unix:///csi/csi.sock"]
          env: {{- include "leasefs.env" . | nindent 12 }}
          readinessProbe:
            exec: {command: [test, -S, /csi/csi.sock]}
            timeoutSeconds: 5
          volumeMounts:
            {{- include "leasefs.mounts" . | nindent 12 }}
            - {name: socket, mountPath: /csi}
        {{- range $name, $flags := $sidecars }}
        - name: {{ $name }}
          image: "{{ trimSuffix "/" $.Values.csi.sidecars.registry }}/{{ get $.Values.csi.sidecars $name }}"
          imagePullPolicy: {{ $.Values.imagePullPolicy }}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 512Mi}
          securityContext: {{- include "leasefs.unprivileged" . | nindent 12 }}
          args: {{ concat (list "--csi-address=/csi/csi.sock" "--leader-election" "--timeout=2m") $flags | toJson }}
          volumeMounts:
            - {name: socket, mountPath: /csi}
        {{- end }}
        {{- include "leasefs.renewer" . | nindent 8 }}
      volumes:
        {{- include "leasefs.volumes" . | nindent 8 }}
        - {name: socket, emptyDir: {}}
{{- end }}
{{- end }}
