{{- if and (include "antipode.runs" .) .Values.networkPolicy.enabled }}
{{- $policy := .Values.networkPolicy }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "antipode.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "antipode.selector" . | nindent 6 }}
  policyTypes: [Ingress{{ if $policy.egress }}, Egress{{ end }}]
  ingress:
    - ports:
        - { port: http, protocol: TCP }
      {{- with $policy.metricsFrom }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    # The API server connects here, and no selector matches it.
    - ports:
        - { port: downloads, protocol: TCP }
  {{- with $policy.egress }}
  egress:
    # DNS to any address, because the operator also queries authoritative servers. OpenShift's DNS Pods use 5353.
    - ports:
        - { port: 53, protocol: UDP }
        - { port: 53, protocol: TCP }
        - { port: 5353, protocol: UDP }
        - { port: 5353, protocol: TCP }
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- if include "antipode.hasConsole" . }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "antipode.fullname" . }}-console
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "antipode.consoleLabels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "antipode.consoleSelector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { port: http, protocol: TCP }
      {{- with $policy.consoleFrom }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
{{- end }}
