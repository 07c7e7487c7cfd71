{{- if include "antipode.hasConsole" . }}
{{- $console := .Values.console }}
{{- $name := printf "%s-console" (include "antipode.fullname" .) }}
# This ServiceAccount has no RBAC permissions. Each console user supplies their own token.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "antipode.consoleLabels" . | nindent 4 }}
automountServiceAccountToken: false
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "antipode.consoleLabels" . | nindent 4 }}
spec:
  {{- if hasKey $console "replicas" }}
  replicas: {{ $console.replicas }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "antipode.consoleSelector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "antipode.consoleLabels" . | nindent 8 }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: false
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        {{- include "antipode.podSecurityContext" (dict "root" .) | nindent 8 }}
      containers:
        - name: console
          image: {{ printf "%s:%s" .Values.image.repository (default .Chart.AppVersion .Values.image.tag) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [/usr/local/bin/node, dist/console-server.js]
          args: ["--listen=:8080"]
          ports:
            - { name: http, containerPort: 8080, protocol: TCP }
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext:
            {{- include "antipode.securityContext" . | nindent 12 }}
          {{- with $console.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          volumeMounts:
            # The standard ServiceAccount path, with the API server's CA but no token.
            - { name: ca, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true }
      volumes:
        - name: ca
          configMap: { name: kube-root-ca.crt }
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "antipode.consoleLabels" . | nindent 4 }}
spec:
  type: ClusterIP
  selector:
    {{- include "antipode.consoleSelector" . | nindent 4 }}
  ports:
    - { name: http, port: 80, targetPort: http, protocol: TCP }
{{- end }}
