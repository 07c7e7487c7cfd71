{{- if and (ne .Values.part "observer") (or .Values.deployers.read .Values.deployers.suspendIn) }}
{{- $name := printf "%s-%s-deployers" (include "antipode.fullname" .) .Values.part }}
{{- $kinds := dict "argoproj.io" "applications" "helm.toolkit.fluxcd.io" "helmreleases" "kustomize.toolkit.fluxcd.io" "kustomizations" }}
{{- $subject := dict "kind" "ServiceAccount" "name" (include "antipode.serviceAccount" .) "namespace" .Release.Namespace }}
# For a management cluster. Argo CD's tracking marks omit the Application's namespace, so reads are cluster-wide.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
rules:
  {{- range $group, $resource := $kinds }}
  - apiGroups: [{{ $group }}]
    resources: [{{ $resource }}]
    verbs: [get, list]
  {{- end }}
  - apiGroups: [argoproj.io]
    resources: [applicationsets]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}
subjects:
  {{- toYaml (list $subject) | nindent 2 }}
{{- range .Values.deployers.suspendIn }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ . | quote }}
  labels:
    {{- include "antipode.labels" $ | nindent 4 }}
rules:
  {{- range $group, $resource := $kinds }}
  - apiGroups: [{{ $group }}]
    resources: [{{ $resource }}]
    verbs: [patch]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ . | quote }}
  labels:
    {{- include "antipode.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  {{- toYaml (list $subject) | nindent 2 }}
{{- end }}
{{- end }}
