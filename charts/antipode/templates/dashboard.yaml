{{- if and (eq .Values.part "operator") .Values.dashboard.enabled }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "antipode.fullname" . }}-dashboard
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
    {{- merge (dict) .Values.dashboard.labels (dict "grafana_dashboard" "1") | toYaml | nindent 4 }}
  {{- with .Values.dashboard.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  antipode.json: |-
    {{- .Files.Get "files/dashboard.json" | nindent 4 }}
{{- end }}
