{{/* Checks that the schema cannot make, or cannot explain. */}}
{{- if not .Values.image }}
{{- fail "image is not set: build the project's Dockerfile, push it, and pass --set image=NAME:TAG" }}
{{- end }}
{{- if not (and .Values.userId .Values.tls.renewer .Values.master.backupStorage) }}
{{- fail "userId, tls.renewer or master.backupStorage is missing: --reuse-values drops the defaults of a newer chart, so pass your values file or --reset-then-reuse-values instead" }}
{{- end }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,39}$" (include "leasefs.name" .)) }}
{{- fail "the release name does not fit into host names: use a letter, then up to 31 letters, digits or hyphens" }}
{{- end }}
{{- if and .Values.tls.caSecret .Values.tls.secrets }}
{{- fail "tls.caSecret and tls.secrets are both set: choose one" }}
{{- end }}
{{- range $server := list "master" "chunkserver" }}
{{- range $key, $_ := (get $.Values $server).settings }}
{{- if has (replace "." "-" $key) (list "data" "extra-data") }}
{{- fail (printf "%s.settings.%s cannot be set: a server has one persistent disk, which %s.storage describes" $server $key $server) }}
{{- end }}
{{- end }}
{{- end }}
{{- with .Values.master.settings }}
{{- if and .restore (not (or (get . "restore-master") (get . "restore.master"))) }}
{{- fail "master.settings.restore needs master.settings.restore-master, the number of the master that has the file: see 'Restore the metadata' in docs/reference/deployment.md" }}
{{- end }}
{{- end }}
{{- if and .Values.s3.enabled (not .Values.s3.keysSecret) }}
{{- fail "s3.keysSecret is not set: the gateway has no default key, so create the Secret that values.yaml describes" }}
{{- end }}
{{- with .Values.mirror }}
{{- if and .directories (not (and (.peer).masters (.peer).secret)) }}
{{- fail "mirror.peer.masters or mirror.peer.secret is not set: name the other cluster's masters, and create the Secret that values.yaml describes" }}
{{- end }}
{{- end }}
{{- if and .Values.csi.enabled .Values.csi.controller.enabled }}
{{- if not .Values.csi.sidecars.registry }}
{{- fail "csi.sidecars.registry is not set: give the registry of the Kubernetes CSI sidecars as HOST/sig-storage, or set csi.controller.enabled=false for static volumes only" }}
{{- end }}
{{- if has .Values.csi.storageClass.name (list .Values.master.storage.className .Values.master.backupStorage.className .Values.chunkserver.storage.className) }}
{{- fail "storage.className is the chart's own StorageClass: give the servers a class of local or block disks" }}
{{- end }}
{{- end }}
