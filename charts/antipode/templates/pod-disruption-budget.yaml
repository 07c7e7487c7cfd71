{{- /* maxUnavailable, unlike minAvailable, never blocks the drain of a node that runs the only replica. */}}
{{- if and (include "antipode.runs" .) .Values.podDisruptionBudget.enabled }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "antipode.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "antipode.selector" . | nindent 6 }}
{{- if include "antipode.hasConsole" . }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "antipode.fullname" . }}-console
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "antipode.consoleLabels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "antipode.consoleSelector" . | nindent 6 }}
{{- end }}
{{- end }}
