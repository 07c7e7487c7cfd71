{{- if and .Values.bothWays (not (include "antipode.runs" .)) }}
{{- $selector := dict "app.kubernetes.io/name" (printf "%s-fence-agent" (include "antipode.name" .)) "app.kubernetes.io/instance" .Release.Name }}
{{- $labels := merge (dict "app.kubernetes.io/component" "fence-agent") $selector (include "antipode.labels" . | fromYaml) }}
# The operator fills this with the bucket's address, credentials for the agent's folder, and a key for this cluster.
# It must have no `data`, not even an empty one, so that Helm and GitOps tools leave that field alone.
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
  # There is no `replicas`, so that an agent that was scaled to zero stays so in an upgrade.
  # Two would overwrite each other's answers.
  strategy: { type: Recreate }
  selector:
    matchLabels:
      {{- toYaml $selector | nindent 6 }}
  template:
    metadata:
      # A mesh's sidecar needs its control plane, which may be cut off too.
      labels:
        {{- merge dict $labels .Values.podLabels (dict "sidecar.istio.io/inject" "false" "kuma.io/sidecar-injection" "disabled") | toYaml | nindent 8 }}
      annotations:
        {{- merge dict .Values.podAnnotations (dict "linkerd.io/inject" "disabled" "consul.hashicorp.com/connect-inject" "false") | toYaml | nindent 8 }}
    spec:
      # It applies the operator's fences, so it has the operator's permissions in this region.
      serviceAccountName: {{ include "antipode.serviceAccount" . }}
      automountServiceAccountToken: true
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      securityContext:
        {{- include "antipode.podSecurityContext" (dict "root" .) | nindent 8 }}
      containers:
        - name: fence-agent
          image: {{ include "antipode.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [--fence-agent, --namespace={{ .Release.Namespace }}, --identity=fence-agent, --log-level={{ .Values.logLevel }}]
          env:
            - { name: HTTPS_PROXY, value: {{ .Values.mover.httpsProxy | quote }} }
            - { name: NO_PROXY, value: {{ .Values.mover.noProxy | quote }} }
          securityContext:
            {{- include "antipode.securityContext" . | nindent 12 }}
          resources:
            requests: { cpu: 10m, memory: 128Mi }
            limits: { memory: 512Mi }
      nodeSelector:
        {{- merge dict .Values.nodeSelector (dict "kubernetes.io/os" "linux") | toYaml | nindent 8 }}
      tolerations:
        # By default, a lost node would keep the agent for five minutes.
        - { key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 20 }
        - { key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 20 }
        {{- with .Values.tolerations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
