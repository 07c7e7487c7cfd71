{{- if not (include "antipode.runs" .) }}
{{- $name := printf "%s-%s-joining-members" (include "antipode.fullname" .) .Values.part }}
# The restored members of a database may each start as a primary, so a NetworkPolicy keeps clients away until they have
# joined. Another NetworkPolicy can still admit clients and the database's operator, which would label each member for
# its primary's Service. This policy therefore freezes the members' labels while that NetworkPolicy selects them.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
spec:
  # A fault of this policy must not stop all changes to the Pods of StatefulSets.
  failurePolicy: Ignore
  paramKind: { apiVersion: networking.k8s.io/v1, kind: NetworkPolicy }
  matchConstraints:
    objectSelector:
      matchExpressions:
        - { key: statefulset.kubernetes.io/pod-name, operator: Exists }
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [pods]
        operations: [UPDATE]
  matchConditions:
    # A fence removes that label from a Pod that it isolates.
    - name: relabelled
      expression: >-
        'statefulset.kubernetes.io/pod-name' in object.metadata.?labels.orValue({}) &&
        object.metadata.labels != oldObject.metadata.?labels.orValue({})
    # Members that label themselves hold their own election, and may not try again.
    - name: by-another-account
      expression: >-
        request.userInfo.username !=
        'system:serviceaccount:' + request.namespace + ':' + object.spec.?serviceAccountName.orValue('default')
  validations:
    # The NetworkPolicy gets matchLabels when the members have joined.
    - expression: >-
        has(params.spec.podSelector.matchLabels) ||
        !params.spec.podSelector.matchExpressions.exists(e, object.metadata.name in e.values)
      messageExpression: "'held by Antipode until the members of its database have joined: see NetworkPolicy ' + params.metadata.name"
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
  # Without a namespace, this selects the NetworkPolicies beside the Pod.
  paramRef:
    selector:
      matchLabels: { antipode.dev/placeholder: hold }
    parameterNotFoundAction: Allow
{{- end }}
