apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "antipode.serviceAccount" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
# The operator's Deployment requests its token explicitly. No other Pod should receive one.
automountServiceAccountToken: false
