{{- if include "antipode.runs" . }}
{{- $name := printf "%s-requested-by" (include "antipode.fullname" .) }}
# Ensures that the requester named in a failover report is authentic.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
spec:
  # An error in this policy must never block a failover.
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [antipode.dev]
        apiVersions: ["*"]
        resources: [drexecutions]
        operations: [CREATE]
  validations:
    - expression: "!has(object.spec.requestedBy) || object.spec.requestedBy == request.userInfo.username"
      messageExpression: "'spec.requestedBy must be ' + request.userInfo.username + ' (the requesting user) or be omitted'"
    - expression: >-
        !has(object.spec.group) || !object.spec.group.?allNamespaces.orValue(false) ||
        authorizer.group('antipode.dev').resource('drexecutions').check('create').allowed()
      message: spec.group.allNamespaces needs the permission to create DRExecutions in all namespaces
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
{{- end }}
