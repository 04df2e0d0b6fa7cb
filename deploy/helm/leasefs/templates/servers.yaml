{{- $master := dict "root" . "name" "master" "values" .Values.master "identity" "master$(NUMBER)" "server" true }}
{{- $chunkserver := dict "root" . "name" "chunkserver" "values" .Values.chunkserver "identity" "cs$(NUMBER)" "server" true }}
{{- range list $master $chunkserver }}
{{- $isMaster := eq .name "master" }}
{{- $host := include "leasefs.host" (list $ .name "$(NUMBER)") }}
{{- $claims := include "leasefs.claims" . | fromYaml }}
---
apiVersion: v1
kind: Service
metadata: {{- include "leasefs.metadata" . | nindent 2 }}
spec:
  clusterIP: None
  # Servers must find each other to become ready.
  publishNotReadyAddresses: true
  selector: {{- include "leasefs.labels" . | nindent 4 }}
  ports:
    - {name: rpc, port: 9800}
    - {name: admin, port: 9801}
---
{{ include "leasefs.disruptionBudget" . }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "leasefs.metadata" . | nindent 2 }}
spec:
  serviceName: {{ include "leasefs.name" $ }}-{{ .name }}
  replicas: {{ $isMaster | ternary 3 .values.replicas }}
  ordinals: {start: 1}
  # No master is ready alone. Upgrades still replace one pod at a time.
  podManagementPolicy: Parallel
  {{- include "leasefs.pod" . | nindent 2 }}
      {{- include "leasefs.spread" . | nindent 6 }}
      containers:
        - name: {{ .name }}
          {{- include "leasefs.container" . | nindent 10 }}
          securityContext: {{- include "leasefs.unprivileged" . | nindent 12 }}
          {{- if not $isMaster }}
          command: [tini, --, bash, -c, 'LEASEFS_RACK=${ZONE:-$NODE} exec leasefs "$@"', bash]
          {{- end }}
          args: {{- include "leasefs.args" . | nindent 12 }}
          env:
            {{- include "leasefs.env" . | nindent 12 }}
            - {name: LEASEFS_DATA, value: /data/{{ .name }}}
            - {name: LEASEFS_LISTEN, value: "0.0.0.0:9800"}
            - {name: LEASEFS_ADVERTISE, value: "{{ $host }}:9800"}
            - {name: LEASEFS_ADMIN, value: "0.0.0.0:9801"}
            {{- if $isMaster }}
            - {name: LEASEFS_ID, value: $(NUMBER)}
            - {name: LEASEFS_PEERS, value: {{ include "leasefs.peers" $ | quote }}}
            - {name: LEASEFS_LISTEN_RAFT, value: "0.0.0.0:9803"}
            - {name: LEASEFS_DIRECT_PORT, value: "9804"}
            # Replacing a crashed pod can take minutes.
            - {name: LEASEFS_REPAIR_DELAY_CRASH, value: 5m}
            - {name: LEASEFS_NEW_CLUSTER_ASK, value: {{ include "leasefs.firstChunkservers" $ | quote }}}
            {{- if $claims.backups }}
            - {name: LEASEFS_CLUSTER_FILE, value: /backups/master$(NUMBER).cluster}
            - {name: LEASEFS_BACKUP_DIR, value: /backups}
            {{- else }}
            - {name: LEASEFS_BACKUP_DIR, value: /data/backups}
            {{- end }}
            - {name: LEASEFS_BACKUP_KEEP, value: "4"}
            {{- else }}
            - {name: LEASEFS_NAME, value: {{ .identity }}}
            - {name: LEASEFS_DIRECT_READ_PORT, value: "9803"}
            # Kubernetes 1.35 and later copy this label from the node.
            - name: ZONE
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
            {{- end }}
          ports:
            - {name: rpc, containerPort: 9800}
            - {name: admin, containerPort: 9801}
            - {name: direct, containerPort: {{ $isMaster | ternary 9804 9803 }}}
            {{- if $isMaster }}
            - {name: raft, containerPort: 9803}
            {{- end }}
          {{- include "leasefs.probes" . | nindent 10 }}
          volumeMounts:
            {{- include "leasefs.mounts" . | nindent 12 }}
            {{- range $name, $_ := $claims }}
            - {name: {{ $name }}, mountPath: /{{ $name }}}
            {{- end }}
        {{- include "leasefs.renewer" . | nindent 8 }}
      volumes: {{- include "leasefs.volumes" . | nindent 8 }}
  volumeClaimTemplates:
    {{- range $name, $claim := $claims }}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: {{ $name }}}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $claim.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ $claim.size }}}
    {{- end }}
{{- end }}
