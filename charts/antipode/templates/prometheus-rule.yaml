{{- if and (eq .Values.part "operator") .Values.prometheusRule.enabled }}
{{- $rules := .Files.Get "files/alerts.yaml" }}
{{- with trimSuffix "/" .Values.prometheusRule.runbooks }}
{{- $rules = replace "runbook: docs/runbooks" (printf "runbook_url: %s" .) $rules }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "antipode.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
    {{- with .Values.prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- $rules | nindent 2 }}
{{- end }}
