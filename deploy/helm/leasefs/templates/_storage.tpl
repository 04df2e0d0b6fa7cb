{{/*
A server's claims by name, each with its className, its size and the value that sets them. Takes a component.
A StatefulSet cannot gain a claim, so one from release 0.5 has none for backups until it is created again.
*/}}
{{- define "leasefs.claims" -}}
{{- $claims := dict "data" (merge (dict "value" "storage") .values.storage) }}
{{- if eq .name "master" }}
{{- $set := lookup "apps/v1" "StatefulSet" .root.Release.Namespace (print (include "leasefs.name" .root) "-master") }}
{{- if ne (len (dig "spec" "volumeClaimTemplates" list $set)) 1 }}
{{- $_ := set $claims "backups" (merge (dict "value" "backupStorage") .values.backupStorage .values.storage) }}
{{- end }}
{{- end }}
{{- toYaml $claims }}
{{- end }}

{{/* A quantity in bytes. The API server rewrites quantities, such as 1.5Ti to 1536Gi. */}}
{{- define "leasefs.bytes" -}}
{{- $units := dict "m" 1e-3 "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 }}
{{- $number := regexFind "^[0-9.]+" . }}
{{- mulf $number (get $units (trimPrefix $number .)) | int64 }}
{{- end }}
