{{/* The prefix of all names. Claims and addresses depend on it, so its rule must never change. */}}
{{- define "leasefs.name" -}}
{{ .Release.Name }}{{ if not (contains "leasefs" .Release.Name) }}-leasefs{{ end }}
{{- end }}

{{- define "leasefs.domain" -}}
{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* A server's DNS name. Takes a list of the root context, the component and the server's number. */}}
{{- define "leasefs.host" -}}
{{- $service := printf "%s-%s" (include "leasefs.name" (first .)) (index . 1) -}}
{{ $service }}-{{ last . }}.{{ $service }}.{{ include "leasefs.domain" (first .) }}
{{- end }}

{{- define "leasefs.masters" -}}
{{ range list 1 2 3 }}{{ if gt . 1 }},{{ end }}{{ include "leasefs.host" (list $ "master" .) }}:9800{{ end }}
{{- end }}

{{- define "leasefs.peers" -}}
{{ range list 1 2 3 }}{{ if gt . 1 }},{{ end }}{{ . }}={{ include "leasefs.host" (list $ "master" .) }}:9803{{ end }}
{{- end }}

{{/* Every installation has these three, so their admin addresses do not change with chunkserver.replicas. */}}
{{- define "leasefs.firstChunkservers" -}}
{{ range list 1 2 3 }}{{ if gt . 1 }},{{ end }}{{ include "leasefs.host" (list $ "chunkserver" .) }}:9801{{ end }}
{{- end }}

{{- define "leasefs.caSecret" -}}
{{ .Values.tls.caSecret | default (printf "%s-ca" (include "leasefs.name" .)) }}
{{- end }}

{{/* The next two take a component; see _pod.tpl. Selectors cannot be changed, so the labels have no version. */}}
{{- define "leasefs.labels" -}}
app.kubernetes.io/name: leasefs
app.kubernetes.io/instance: {{ .root.Release.Name | quote }}
app.kubernetes.io/component: {{ .name }}
{{- end }}

{{- define "leasefs.metadata" -}}
name: {{ include "leasefs.name" .root }}-{{ .name }}
namespace: {{ .root.Release.Namespace | quote }}
labels: {{- include "leasefs.labels" . | nindent 2 }}
{{- end }}
