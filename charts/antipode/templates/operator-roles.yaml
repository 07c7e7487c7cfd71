{{- if eq .Values.part "operator" }}
{{- $name := include "antipode.fullname" . }}
# In its own namespace: the kubeconfigs of the regions, the key that signs reports, which is made once, the lease of
# the replica that works, and what people were told (ConfigMap antipode-notifications).
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, list, watch, create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list, watch, create, update, patch]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, create, patch]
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
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
rules:
  # What people ask is read, and the status written. Of executions, only the records of old tests by
  # schedule are deleted; objects of recovery points come and go with the points.
  - apiGroups: [antipode.dev]
    resources: [regionhealths, drscenarios, recoverypoints, drexecutions]
    verbs: [get, list, watch]
  - apiGroups: [antipode.dev]
    resources: [drexecutions]
    verbs: [create, delete]
  # For the finalizer by which gates are settled before either goes.
  - apiGroups: [antipode.dev]
    resources: [drscenarios, drexecutions]
    verbs: [patch]
  - apiGroups: [antipode.dev]
    resources: [recoverypoints]
    verbs: [create, patch, delete]
  - apiGroups: [antipode.dev]
    resources: [regionhealths/status, drscenarios/status, recoverypoints/status, drexecutions/status]
    verbs: [get, update, patch]
  # Whether a recovery point is deleted with all else of its namespace, or with the definition: then its data stays.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames: [recoverypoints.antipode.dev]
    verbs: [get]
  - apiGroups: ["", events.k8s.io]
    resources: [events]
    verbs: [create, patch]
  # A name held by another scenario is found wherever that is.
  - apiGroups: [""]
    resources: [services]
    verbs: [get, list, watch]
  # Which cluster this is: on a bucket that several use, each removes its own recovery points only. And whether
  # the namespace of a recovery point is being deleted.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  # Which region this cluster itself is in: it must be none of those that it protects.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, list, watch]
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
    name: {{ include "antipode.serviceAccount" . }}
    namespace: {{ .Release.Namespace }}
---
# Written beside scenarios: the ExternalName Services that own the global DNS names, and the graph
# of each scenario for those who may see it (ConfigMap antipode-graph-<scenario>).
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-dns
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [services]
    verbs: [create, patch]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, create, patch]
{{- $subject := dict "kind" "ServiceAccount" "name" (include "antipode.serviceAccount" .) "namespace" .Release.Namespace }}
{{- range .Values.scenarioNamespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-dns
  namespace: {{ . }}
  labels:
    {{- include "antipode.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}-dns
subjects:
  {{- toYaml (list $subject) | nindent 2 }}
{{- else }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}-dns
  labels:
    {{- include "antipode.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}-dns
subjects:
  {{- toYaml (list $subject) | nindent 2 }}
{{- end }}
{{- end }}
