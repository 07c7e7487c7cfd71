{{- if and (not (include "antipode.runs" .)) (or .Values.hooks.enabled .Values.recovery.tests (include "antipode.hasMover" .)) (not (or .Values.recovery.removal .Values.bothWays)) }}
{{- $name := printf "%s-%s-removes-placeholders-only" (include "antipode.fullname" .) .Values.part }}
{{- $user := printf "system:serviceaccount:%s:%s" .Release.Namespace (include "antipode.serviceAccount" .) }}
# Restricts the deletion of Pods to placeholders and the unscheduled members that they hold back, outside DR tests.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - { key: antipode.dev/drill, operator: DoesNotExist }
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [pods]
        operations: [DELETE]
  matchConditions:
    - name: account
      expression: request.userInfo.username == {{ $user | squote }}
    - name: outside-the-mover
      expression: request.namespace != 'antipode-data'
  validations:
    - expression: >-
        has(oldObject.metadata.labels) && ('antipode.dev/placeholder' in oldObject.metadata.labels ||
        'statefulset.kubernetes.io/pod-name' in oldObject.metadata.labels && !has(oldObject.spec.nodeName))
      message: without recovery.removal, this ServiceAccount may only delete placeholders and unscheduled StatefulSet Pods
      reason: Forbidden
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
