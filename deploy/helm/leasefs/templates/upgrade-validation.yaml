{{/* Refuses changes that the existing objects cannot take. Kubernetes would do so only after Helm has applied the rest. */}}
{{- $name := include "leasefs.name" . }}
{{- $namespace := .Release.Namespace }}

{{- range $server := list "master" "chunkserver" }}
{{- $claims := include "leasefs.claims" (dict "root" $ "name" $server "values" (get $.Values $server)) | fromYaml }}
{{- range lookup "apps/v1" "StatefulSet" $namespace (print $name "-" $server) | dig "spec" "volumeClaimTemplates" list }}
{{- $claim := get $claims .metadata.name }}
{{- $size := .spec.resources.requests.storage }}
{{- if ne (include "leasefs.bytes" $size) (include "leasefs.bytes" $claim.size) }}
{{- fail (printf "%s.%s.size is %s, but the StatefulSet has %s: set it back, or follow 'Grow the disks' in docs/reference/deployment.md" $server $claim.value $claim.size $size) }}
{{- end }}
{{- $class := .spec.storageClassName | default "" }}
{{- if ne $class ($claim.className | default "") }}
{{- fail (printf "%s.%s.className differs from the StatefulSet's, %q: set it back, or follow 'Move to other disks' in docs/reference/deployment.md" $server $claim.value $class) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Before an installation there is no master that drain-check.yaml could ask. */}}
{{- $next := printf "data-%s-chunkserver-%d" $name (add1 .Values.chunkserver.replicas) }}
{{- if and .Release.IsInstall (lookup "v1" "PersistentVolumeClaim" $namespace $next) }}
{{- fail (printf "chunkserver.replicas leaves out the claim %s of an earlier installation: raise it, or delete that claim if its server was drained" $next) }}
{{- end }}

{{- if and .Values.csi.enabled .Values.csi.controller.enabled .Release.IsUpgrade }}
{{- $class := .Values.csi.storageClass }}
{{- with $stored := lookup "storage.k8s.io/v1" "StorageClass" "" $class.name }}
{{- range $field, $default := dict "reclaimPolicy" "Delete" "parameters" dict }}
{{- if ne (get $stored $field | default $default | toJson) (get $class $field | default $default | toJson) }}
{{- fail (printf "csi.storageClass.%s cannot change in an existing StorageClass: run 'kubectl delete storageclass %s', which leaves its volumes as they are, and upgrade again" $field $class.name) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The last of these Secrets that exists has the CA that the masters use. */}}
{{- $mounted := list }}
{{- $current := dict }}
{{- range lookup "apps/v1" "StatefulSet" $namespace (print $name "-master") | dig "spec" "template" "spec" "volumes" list }}
{{- if has .name (list "ca" "renewed-ca") }}
{{- $mounted = append $mounted .secret.secretName }}
{{- $current = lookup "v1" "Secret" $namespace .secret.secretName | default $current }}
{{- end }}
{{- end }}
{{- $wanted := include "leasefs.caSecret" . }}
{{- if and $current (not .Values.tls.secrets) (not (has $wanted $mounted)) }}
{{- if ne (dig "data" "tls.key" "" $current) (lookup "v1" "Secret" $namespace $wanted | dig "data" "tls.key" "") }}
{{- fail (printf "tls.caSecret has changed, but the Secret %s does not have the key of the CA that the running pods trust: set it back, or follow 'Replace the CA' in docs/reference/deployment.md" $wanted) }}
{{- end }}
{{- end }}
