{{- if and (eq .Values.part "operator") (.Values.prometheusRule).enabled }}
{{- $rules := .Files.Get "files/alerts.yaml" }}
{{- $runbooks := default "" .Values.prometheusRule.runbooks | trimSuffix "/" }}
{{- /* `helm upgrade --reuse-values` keeps the default of 0.2.0, an address that the project does not serve. */}}
{{- if not (has $runbooks (list "" "https://antipode.dev/docs/runbooks")) }}
{{- $rules = replace "runbook: docs/runbooks" (printf "runbook_url: %s" $runbooks) $rules }}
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
