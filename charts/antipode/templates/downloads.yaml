{{- if eq .Values.part "operator" }}
{{- $name := include "antipode.downloads" . }}
# Users get diffs and files from the operator through the API server's proxy. This port serves only what a DRExecution
# has requested, encrypted for the client that created it.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "antipode.selector" . | nindent 4 }}
  ports:
    - { port: 8081, targetPort: downloads, protocol: TCP }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [services/proxy]
    resourceNames: [{{ $name }}]
    verbs: [get]
{{- $groups := contains "-gke." .Capabilities.KubeVersion.Version | ternary list (list "system:authenticated") }}
{{- with dig "groups" $groups .Values.downloads }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "antipode.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  {{- range . }}
  - { apiGroup: rbac.authorization.k8s.io, kind: Group, name: {{ quote . }} }
  {{- end }}
{{- end }}
{{- end }}
