{{- if and .Values.bothWays (not (include "antipode.runs" .)) }}
{{- $selector := dict "app.kubernetes.io/name" (printf "%s-fence-agent" (include "antipode.name" .)) "app.kubernetes.io/instance" .Release.Name }}
{{- $labels := merge (dict "app.kubernetes.io/component" "fence-agent") $selector (include "antipode.labels" . | fromYaml) }}
# The operator fills this with the bucket's address, credentials for the agent's folder, and a key for this cluster.
apiVersion: v1
kind: Secret
metadata:
  name: antipode-fence-agent
  namespace: antipode-data
  labels:
    {{- toYaml $labels | nindent 4 }}
---
# Fences applications that have left this region while the operator cannot reach it. See docs/design/fence-agent.md.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "antipode.fullname" . | trunc 51 | trimSuffix "-" }}-fence-agent
  namespace: {{ .Release.Namespace }}
  labels:
    {{- toYaml $labels | nindent 4 }}
spec:
  # Two agents would overwrite each other's answers.
  strategy: { type: Recreate }
  selector:
    matchLabels:
      {{- toYaml $selector | nindent 6 }}
  template:
    metadata:
      labels:
        {{- toYaml $labels | nindent 8 }}
    spec:
      # It applies the operator's fences, so it has the operator's permissions in this region.
      serviceAccountName: {{ include "antipode.serviceAccount" . }}
      automountServiceAccountToken: true
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        {{- include "antipode.podSecurityContext" (dict "root" .) | nindent 8 }}
      containers:
        - name: fence-agent
          image: {{ include "antipode.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [--fence-agent, --namespace={{ .Release.Namespace }}, --identity=fence-agent]
          env:
            - { name: HTTPS_PROXY, value: {{ .Values.mover.httpsProxy | quote }} }
            - { name: NO_PROXY, value: {{ .Values.mover.noProxy | quote }} }
          securityContext:
            {{- include "antipode.securityContext" . | nindent 12 }}
          resources:
            requests: { cpu: 10m, memory: 128Mi }
            limits: { memory: 512Mi }
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
