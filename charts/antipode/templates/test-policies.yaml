{{- if not (include "antipode.runs" .) }}
{{- $name := printf "%s-%s" (include "antipode.fullname" .) .Values.part }}
{{- $user := printf "system:serviceaccount:%s:%s" .Release.Namespace (include "antipode.serviceAccount" .) }}
# RBAC cannot select by label, so these policies restrict the region's ServiceAccount to its own namespaces.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-removes-tests-only
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [namespaces]
        operations: [DELETE]
  matchConditions:
    - name: account
      expression: request.userInfo.username == {{ $user | squote }}
  validations:
    - expression: >-
        has(oldObject.metadata.labels) &&
        ('antipode.dev/drill' in oldObject.metadata.labels || 'antipode.dev/stand-in' in oldObject.metadata.labels)
      message: this ServiceAccount may only delete the namespaces of its own DR tests and dry runs
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-removes-tests-only
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}-removes-tests-only
  validationActions: [Deny]
{{- if not .Values.recovery.moveChecks }}
---
# This also withholds what the wildcard in recovery.customGroups grants.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-asks-tests-only
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    {{- if .Values.recovery.tests }}
    namespaceSelector:
      matchExpressions:
        - { key: antipode.dev/drill, operator: DoesNotExist }
    {{- end }}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: {{ .Values.hooks.enabled | ternary (list "services/proxy") (list "services/proxy" "pods/exec") | toJson }}
        operations: [CONNECT]
  matchConditions:
    - name: account
      expression: request.userInfo.username == {{ $user | squote }}
  validations:
    - expression: "false"
      message: this ServiceAccount may only proxy to Services and run commands in DR test namespaces, and only with recovery.tests=true
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-asks-tests-only
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}-asks-tests-only
  validationActions: [Deny]
{{- end }}
{{- end }}
