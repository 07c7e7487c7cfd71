{{- if not (include "antipode.runs" .) }}
{{- $accounts := dict (include "antipode.serviceAccount" .) .Values.trustedUsers }}
{{- if .Values.observers.enabled }}
{{- $_ := set $accounts (printf "%s-nodes" (include "antipode.fullname" .)) .Values.observers.trustedUsers }}
{{- end }}
{{- range $account, $users := $accounts }}
{{- if $users }}
---
# A trusted user has no permissions of its own, so the admission policies that limit the ServiceAccount always apply.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $account }}-impersonate
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "antipode.labels" $ | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [serviceaccounts]
    resourceNames: [{{ quote $account }}]
    verbs: [impersonate]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $account }}-impersonate
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "antipode.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $account }}-impersonate
subjects:
  {{- range $users }}
  - apiGroup: rbac.authorization.k8s.io
    kind: User
    name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}
{{- end }}
