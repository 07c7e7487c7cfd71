{{- /*
Up to 0.5.0, an operator without store.existingClaim kept recovery points in an emptyDir. The init container of its
successor copies them to the store (src/operator/empty-dir), and the rolling update keeps the old Pod until then.
*/ -}}

{{- /* Not empty if such a Pod exists, or may exist: `helm template` and Argo CD cannot look into the cluster. */ -}}
{{- define "antipode.migrates" -}}
{{- if and (eq .Values.part "operator") .Values.store.migrate -}}
{{- if not (lookup "v1" "Namespace" "" "kube-system") }}true{{ end -}}
{{- range (lookup "v1" "Pod" .Release.Namespace "").items -}}
{{- if eq (dig "metadata" "labels" "app.kubernetes.io/instance" "" .) $.Release.Name -}}
{{- range .spec.volumes }}{{ if and (eq .name "store") (hasKey . "emptyDir") }}true{{ end }}{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* The old Pod may use the same ReadWriteOnce PVC, which only another Pod on its node can mount too. */ -}}
{{- define "antipode.affinity" -}}
{{- $affinity := deepCopy (default dict .Values.affinity) -}}
{{- if and .Values.store.existingClaim (lt (int .Values.replicas) 2) (include "antipode.migrates" .) -}}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "antipode.selector" . | fromYaml)) -}}
{{- $field := "preferredDuringSchedulingIgnoredDuringExecution" -}}
{{- $pods := default dict $affinity.podAffinity -}}
{{- $_ := set $pods $field (append (default list (get $pods $field)) (dict "weight" 100 "podAffinityTerm" $term)) -}}
{{- $_ := set $affinity "podAffinity" $pods -}}
{{- end -}}
{{- with $affinity }}{{ toYaml . }}{{ end -}}
{{- end -}}

{{- /* Takes `root` and `shard`. */ -}}
{{- define "antipode.migration" -}}
{{- $shard := .shard -}}
{{- with .root -}}
- name: migrate
  image: {{ include "antipode.image" . | quote }}
  imagePullPolicy: {{ .Values.image.pullPolicy }}
  args:
    - --migrate-from=app.kubernetes.io/name={{ include "antipode.name" . }},app.kubernetes.io/instance={{ .Release.Name }},{{ if $shard }}antipode.dev/shard={{ $shard }}{{ else }}!antipode.dev/shard{{ end }}
    - --namespace={{ .Release.Namespace }}
    - --identity=$(POD_NAME)
    {{- with include "antipode.bucket" . }}
    - {{ printf "--store=%s" . | quote }}
    {{- end }}
    {{- if .Values.store.existingClaim }}
    - --store-dir=/var/lib/antipode/points
    {{- end }}
    - {{ printf "--temporary-dirs=%s" (include "antipode.temporaryDirs" .) | quote }}
    {{- with $shard }}
    - --shard={{ . }}
    - --shards={{ . }}
    {{- end }}
  env:
    - name: POD_NAME
      valueFrom: { fieldRef: { fieldPath: metadata.name } }
    {{- with .Values.extraEnv }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  terminationMessagePolicy: FallbackToLogsOnError
  securityContext:
    {{- include "antipode.securityContext" . | nindent 4 }}
  {{- with .Values.resources }}
  resources:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  volumeMounts:
    {{- if .Values.store.existingClaim }}
    - { name: store, mountPath: /var/lib/antipode }
    {{- end }}
    - { name: tmp, mountPath: /tmp }
    {{- with .Values.extraVolumeMounts }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end -}}
{{- end -}}

{{- if include "antipode.migrates" . }}
{{- $name := printf "%s-migration" (include "antipode.fullname" .) }}
# Reads the old Pods' files. The operator can already read and create the Secrets of this namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  - apiGroups: [""]
    resources: [pods/exec]
    verbs: [get, create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "antipode.serviceAccount" . }}
    namespace: {{ .Release.Namespace }}
{{- end }}
