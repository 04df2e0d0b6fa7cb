{{- if .Values.csi.enabled }}
{{- $kubelet := .Values.csi.kubeletDirectory }}
{{- $plugin := print $kubelet "/plugins/csi.leasefs.io" }}
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: csi.leasefs.io
spec:
  attachRequired: false
  fsGroupPolicy: File
  volumeLifecycleModes: [Persistent]
{{- if .Values.csi.priorityQuota }}
---
apiVersion: v1
kind: ResourceQuota
metadata: {{- include "leasefs.metadata" (dict "root" . "name" "csi-priority") | nindent 2 }}
spec:
  # The quota only has to exist.
  hard: {pods: 1M}
  scopeSelector:
    matchExpressions:
      - {scopeName: PriorityClass, operator: In, values: [system-node-critical, system-cluster-critical]}
{{- end }}
{{- with dict "root" . "name" "csi-node" "values" .Values.csi.node "onHost" true }}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {{- include "leasefs.metadata" . | nindent 2 }}
spec:
  {{- include "leasefs.pod" . | nindent 2 }}
      containers:
        - name: csi-node
          {{- include "leasefs.container" . | nindent 10 }}
          securityContext:
            {{- include "leasefs.unprivileged" . | nindent 12 }}
            # The kubelet's directories belong to root.
            runAsNonRoot: false
            runAsUser: 0
          args:
            - csi
            - node
            - --node-id=$(NODE)
            - --endpoint=unix:///plugin/csi.sock
            - --mounter=unix:///plugin/mounter.sock
            - --registration-dir=/registration
            - --kubelet-endpoint={{ $plugin }}/csi.sock
          env: {{- include "leasefs.env" . | nindent 12 }}
          readinessProbe:
            exec: {command: [test, -S, /plugin/csi.sock]}
            timeoutSeconds: 5
          volumeMounts:
            {{- include "leasefs.mounts" . | nindent 12 }}
            - {name: plugin, mountPath: /plugin, mountPropagation: HostToContainer}
            - {name: registration, mountPath: /registration}
      volumes:
        {{- include "leasefs.volumes" . | nindent 8 }}
        - name: plugin
          hostPath: {path: {{ $plugin }}, type: DirectoryOrCreate}
        - name: registration
          hostPath: {path: {{ $kubelet }}/plugins_registry, type: Directory}
{{- end }}
{{- with dict "root" . "name" "csi-mounter" "values" .Values.csi.mounter "identity" "csi" "onHost" true }}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {{- include "leasefs.metadata" . | nindent 2 }}
spec:
  # A node's mounts end with this pod, so neither an upgrade nor a liveness probe restarts it.
  updateStrategy: {type: OnDelete}
  {{- include "leasefs.pod" . | nindent 2 }}
      # A mount looks up the processes that call it.
      hostPID: true
      containers:
        - name: csi-mounter
          {{- include "leasefs.container" . | nindent 10 }}
          securityContext:
            privileged: true
            readOnlyRootFilesystem: true
            runAsNonRoot: false
            runAsUser: 0
            runAsGroup: 0
          args:
            - csi
            - mounter
            - --endpoint=unix://{{ $plugin }}/mounter.sock
            - --state={{ $plugin }}/state
            - --timeout={{ .values.timeout }}
          env: {{- include "leasefs.env" . | nindent 12 }}
          readinessProbe:
            exec: {command: [test, -S, {{ $plugin }}/mounter.sock]}
            timeoutSeconds: 5
          volumeMounts:
            {{- include "leasefs.mounts" . | nindent 12 }}
            - {name: plugins, mountPath: {{ $kubelet }}/plugins, mountPropagation: Bidirectional}
            - {name: pods, mountPath: {{ $kubelet }}/pods, mountPropagation: Bidirectional}
        {{- include "leasefs.renewer" . | nindent 8 }}
      volumes:
        {{- include "leasefs.volumes" . | nindent 8 }}
        - name: plugins
          hostPath: {path: {{ $kubelet }}/plugins, type: Directory}
        - name: pods
          hostPath: {path: {{ $kubelet }}/pods, type: Directory}
{{- end }}
{{- end }}
