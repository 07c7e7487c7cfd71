{{- if and (not (include "antipode.runs" .)) (.Values.replicators).cloudNativePG }}
{{- if not .Values.bothWays }}
{{- fail "replicators.cloudNativePG needs bothWays=true, because a former primary must be fenced and rebuilt" }}
{{- end }}
{{- $name := printf "%s-cloudnative-pg" (include "antipode.fullname" .) }}
{{- $account := include "antipode.serviceAccount" . }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
rules:
  # The lag and the role are read from the instances. The policy below allows no other request.
  - apiGroups: [""]
    resources: [pods/proxy]
    verbs: [get]
  - apiGroups: [postgresql.cnpg.io]
    resources: [clusters]
    verbs: [get, create, update, patch, delete]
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
    name: {{ $account }}
    namespace: {{ .Release.Namespace }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-status
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [pods/proxy]
        operations: [CONNECT]
  matchConditions:
    - name: account
      expression: request.userInfo.username == {{ printf "system:serviceaccount:%s:%s" .Release.Namespace $account | squote }}
  validations:
    - expression: request.name.endsWith(':8000') && object.?path.orValue('') == '/pg/status'
      message: this account may only read the status of CloudNativePG instances
---
# Removing spec.replica, as a sync from Git might, would promote the replica while the primary accepts writes.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-promotion
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [postgresql.cnpg.io]
        apiVersions: [v1]
        resources: [clusters]
        operations: [UPDATE]
  matchConditions:
    - name: replicated
      expression: oldObject.spec.?inheritedMetadata.labels['antipode.dev/fence-exempt'].orValue('') == 'true'
  variables:
    - name: isReplica
      expression: >-
        [oldObject, object].map(c, has(c.spec.replica) && c.spec.replica.?enabled.orValue(
          c.spec.replica.?primary.orValue('') != c.spec.replica.?self.orValue(c.metadata.name)))
    - name: epoch
      expression: "[oldObject, object].map(c, int(c.metadata.?annotations['antipode.dev/epoch'].orValue('0')))"
  validations:
    - expression: "!variables.isReplica[0] || variables.isReplica[1] || variables.epoch[1] > variables.epoch[0]"
      message: >-
        this change would promote a replica that Antipode manages. Run kubectl dr switchover or failover, or raise the
        annotation antipode.dev/epoch by one in the same change
{{- range list "status" "promotion" }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-{{ . }}
  labels:
    {{- include "antipode.labels" $ | nindent 4 }}
spec:
  policyName: {{ $name }}-{{ . }}
  validationActions: [Deny]
{{- end }}
{{- end }}
