{{- /* The ServiceAccount for quorum access: the operator uses an observer's, and observers use a region's. */}}
{{- $observes := eq .Values.part "observer" }}
{{- if or $observes (and (ne .Values.part "operator") .Values.observers.enabled) }}
{{- $name := printf "%s-%s" (include "antipode.fullname" .) ($observes | ternary "reader" "nodes") }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
rules:
  {{- if $observes }}
  - apiGroups: [antipode.dev]
    resources: [regionhealths]
    verbs: [get, list, watch]
  {{- else }}
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, list, watch]
  # Identifies this cluster.
  - apiGroups: [""]
    resources: [namespaces]
    resourceNames: [kube-system]
    verbs: [get]
  {{- end }}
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
  - kind: ServiceAccount
    name: {{ $name }}
    namespace: {{ .Release.Namespace }}
{{- if .Values.token.create }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
  annotations:
    kubernetes.io/service-account.name: {{ $name }}
type: kubernetes.io/service-account-token
{{- end }}
{{- end }}
