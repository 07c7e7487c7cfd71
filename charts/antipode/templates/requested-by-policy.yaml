{{- if and (include "antipode.runs" .) (semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version) }}
{{- $name := printf "%s-requested-by" (include "antipode.fullname" .) }}
# So that reports can be believed when they say who asked for a failover.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
spec:
  # No failover is to be held up by this, whatever is wrong with it.
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [antipode.dev]
        apiVersions: ["*"]
        resources: [drexecutions]
        operations: [CREATE]
  validations:
    - expression: "!has(object.spec.requestedBy) || object.spec.requestedBy == request.userInfo.username"
      messageExpression: "'spec.requestedBy must be ' + request.userInfo.username + ', who asks for this, or be left out'"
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
