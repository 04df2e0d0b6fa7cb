{{- if not (or .Values.tls.caSecret .Values.tls.secrets) }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "leasefs.metadata" (dict "root" . "name" "ca") | nindent 2 }}
  annotations: {helm.sh/resource-policy: keep}
type: kubernetes.io/tls
# "helm template" cannot see the existing CA and generates another, which must not replace it.
immutable: true
data:
  {{- with lookup "v1" "Secret" .Release.Namespace (include "leasefs.caSecret" .) }}
  {{- toYaml .data | nindent 2 }}
  {{- else }}
  {{- if lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-master" (include "leasefs.name" .)) }}
  {{- fail (printf "the Secret %s is missing, and the running pods would not trust a new CA; restore it, or uninstall and install again" (include "leasefs.caSecret" .)) }}
  {{- end }}
  {{- $ca := genCAWithKey (printf "LeaseFS CA %s" (randAlphaNum 8)) 3650 (genPrivateKey "ecdsa") }}
  tls.crt: {{ b64enc $ca.Cert }}
  tls.key: {{ b64enc $ca.Key }}
  {{- end }}
{{- end }}
