{{- if eq .Values.part "operator" }}
{{- $name := include "antipode.fullname" . }}
# Namespaced permissions: the regions' kubeconfigs, the report signing key (created once), the leader election
# Lease, and the record of sent notifications (ConfigMap antipode-notifications).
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
  # The operator reads specs and writes status. It deletes only old scheduled DR tests and Inspect executions.
  # RecoveryPoint objects are created and deleted together with their recovery points.
  - apiGroups: [antipode.dev]
    resources: [regionhealths, drpolicies, drscenarios, recoverypoints, drexecutions]
    verbs: [get, list, watch]
  - apiGroups: [antipode.dev]
    resources: [drexecutions]
    verbs: [create, delete]
  # For DRPolicies. The operator never deletes a scenario.
  - apiGroups: [antipode.dev]
    resources: [drscenarios]
    verbs: [create]
  # For the finalizer that settles fencing before a scenario or execution is deleted.
  - apiGroups: [antipode.dev]
    resources: [drscenarios, drexecutions]
    verbs: [patch]
  - apiGroups: [antipode.dev]
    resources: [recoverypoints]
    verbs: [create, patch, delete]
  - apiGroups: [antipode.dev]
    resources: [regionhealths/status, drpolicies/status, drscenarios/status, recoverypoints/status, drexecutions/status]
    verbs: [get, update, patch]
  # Checks their version, and detects that a RecoveryPoint is being deleted with its CRD, in which case its data is kept.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames:
      - drexecutions.antipode.dev
      - drpolicies.antipode.dev
      - drscenarios.antipode.dev
      - recoverypoints.antipode.dev
      - regionhealths.antipode.dev
    verbs: [get]
  - apiGroups: ["", events.k8s.io]
    resources: [events]
    verbs: [create, patch]
  # Finds DNS records that another scenario owns, in any namespace.
  - apiGroups: [""]
    resources: [services]
    verbs: [get, list, watch]
  # Identifies this cluster, so that it deletes only its own recovery points from a shared bucket. Also detects
  # that a recovery point's namespace is being deleted.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  # Finds this cluster's own region, which must not be one of the protected regions.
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
# Objects written in each scenario's namespace: the ExternalName Services that own the global DNS records, and the
# dependency graph for users who can view the scenario (ConfigMap antipode-graph-<scenario>).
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
