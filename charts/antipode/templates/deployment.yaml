{{- if include "antipode.runs" . }}
{{- include "antipode.checkExtras" . }}
{{- include "antipode.checkIdentities" . }}
{{- include "antipode.checkStore" . }}
{{- $shards := ternary .Values.shards list (eq .Values.part "operator") }}
{{- $migrates := include "antipode.migrates" . }}
{{- $projected := list }}
{{- range $region, $identity := .Values.regionIdentities }}
{{- if eq $identity.provider "ServiceAccount" }}{{ $projected = append $projected $region }}{{ end }}
{{- end }}
{{- range $shard := prepend $shards "" }}
{{- with $ }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "antipode.fullname" . }}{{ with $shard }}-shard-{{ . }}{{ end }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  strategy:
    type: RollingUpdate
    {{- if $migrates }}
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
    {{- else if and .Values.store.existingClaim (lt (int .Values.replicas) 2) }}
    # The old Pod must release a ReadWriteOnce PVC first. Server-side apply cannot change the type to Recreate.
    rollingUpdate: { maxSurge: 0, maxUnavailable: 1 }
    {{- end }}
  selector:
    matchLabels:
      {{- include "antipode.selector" . | nindent 6 }}
      {{- with $shard }}
      antipode.dev/shard: {{ quote . }}
      {{- end }}
  template:
    metadata:
      labels:
        {{- include "antipode.labels" . | nindent 8 }}
        {{- with $shard }}
        antipode.dev/shard: {{ quote . }}
        {{- end }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        kubectl.kubernetes.io/default-container: operator
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "antipode.serviceAccount" . }}
      automountServiceAccountToken: true
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      # Allows time to finish the current write and release the Lease.
      terminationGracePeriodSeconds: 30
      securityContext:
        {{- include "antipode.podSecurityContext" (dict "root" . "hasStore" true) | nindent 8 }}
      {{- if $migrates }}
      initContainers:
        {{- include "antipode.migration" (dict "root" . "shard" $shard) | nindent 8 }}
      {{- end }}
      containers:
        - name: operator
          image: {{ include "antipode.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - --namespace={{ .Release.Namespace }}
            {{- with include "antipode.bucket" . }}
            - {{ printf "--store=%s" . | quote }}
            {{- end }}
            {{- if .Values.store.existingClaim }}
            - --store-dir=/var/lib/antipode/points
            {{- end }}
            - {{ printf "--temporary-dirs=%s" (include "antipode.temporaryDirs" .) | quote }}
            # Listen on all addresses, including IPv6, to support IPv6-only clusters.
            - --listen=:8080
            - --identity=$(POD_NAME)
            - --log-level={{ .Values.logLevel }}
            {{- if eq .Values.part "observer" }}
            - --observer
            {{- else if $shard }}
            - --shard={{ $shard }}
            {{- else }}
            - --download-service={{ include "antipode.downloads" . }}
            {{- end }}
            {{- with $shards }}
            - --shards={{ join "," . }}
            {{- end }}
            {{- if .Values.allowSourceRegion }}
            - --allow-source-region
            {{- end }}
            {{- if .Values.allowRecoveryRegion }}
            - --allow-recovery-region
            {{- end }}
            - --probe-image={{ default (include "antipode.image" .) .Values.tests.probeImage }}
            {{- with .Values.tests.probePullSecret }}
            - --probe-pull-secret={{ . }}
            {{- end }}
            - {{ printf "--administrators=%s" (join "," .Values.access.administrators) | quote }}
            {{- if .Values.access.closed }}
            - --closed-regions
            {{- end }}
            {{- with .Values.access.stores }}
            - {{ printf "--allowed-stores=%s" (toJson .) | quote }}
            {{- end }}
            {{- with .Values.access.receivers }}
            - {{ printf "--allowed-receivers=%s" (toJson .) | quote }}
            {{- end }}
            {{- range $limit, $count := .Values.failovers }}
            - --failovers-{{ kebabcase $limit }}={{ int $count }}
            {{- end }}
            {{- with .Values.regionIdentities }}
            - {{ printf "--region-identities=%s" (toJson .) | quote }}
            {{- end }}
            {{- with .Values.notify }}
            - {{ printf "--notify=%s" (toJson .) | quote }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - { name: http, containerPort: 8080, protocol: TCP }
            {{- /* Without this port, a shard is no endpoint of the Service for downloads. */}}
            {{- if not $shard }}
            - { name: downloads, containerPort: 8081, protocol: TCP }
            {{- end }}
          startupProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 2
            failureThreshold: 30
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext:
            {{- include "antipode.securityContext" . | nindent 12 }}
          {{- with .Values.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          volumeMounts:
            {{- if .Values.store.existingClaim }}
            - { name: store, mountPath: /var/lib/antipode }
            {{- end }}
            - { name: tmp, mountPath: /tmp }
            {{- if $projected }}
            - { name: antipode-region-tokens, mountPath: /var/run/secrets/antipode.dev/regions, readOnly: true }
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        {{- with .Values.store.existingClaim }}
        - name: store
          persistentVolumeClaim:
            claimName: {{ quote . }}
        {{- end }}
        # Holds the encrypted scratch file for large Secrets and ConfigMaps, which grows to at most 4 GiB.
        - name: tmp
          emptyDir:
            sizeLimit: 5Gi
        {{- with $projected }}
        # Each token has its own audience, so neither another region nor this cluster accepts it.
        - name: antipode-region-tokens
          projected:
            sources:
              {{- range . }}
              - serviceAccountToken: { path: {{ quote . }}, audience: "antipode.dev/region/{{ . }}", expirationSeconds: 3600 }
              {{- end }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with include "antipode.affinity" . }}
      affinity:
        {{- . | nindent 8 }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
{{- end }}
{{- end }}
