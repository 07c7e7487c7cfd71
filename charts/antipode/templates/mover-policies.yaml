{{- if include "antipode.hasMover" . }}
{{- $name := printf "%s-mover" (include "antipode.fullname" .) }}
{{- $user := printf "system:serviceaccount:%s:%s" .Release.Namespace (include "antipode.serviceAccount" .) }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-volumes
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [persistentvolumes]
        operations: [DELETE]
  matchConditions:
    - name: account
      expression: request.userInfo.username == {{ $user | squote }}
  validations:
    - expression: oldObject.spec.?claimRef.namespace.orValue('') == 'antipode-data'
      message: this account may only delete PersistentVolumes of the namespace antipode-data
    - expression: >-
        oldObject.metadata.?labels['antipode.dev/alias'].orValue('') == 'true' &&
        oldObject.spec.persistentVolumeReclaimPolicy == 'Retain'
      message: this account may only delete retained PersistentVolumes with the label antipode.dev/alias
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-volumes
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}-volumes
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-successors
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
spec:
  # While a PVC is recreated for its new volume, a StatefulSet or an operator must not create an empty one. The
  # reservation of that volume is the first defence, so a fault of this policy need not stop all PVCs.
  failurePolicy: Ignore
  paramKind: { apiVersion: v1, kind: PersistentVolume }
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [persistentvolumeclaims]
        operations: [CREATE]
  validations:
    - expression: >-
        params.spec.?claimRef.namespace.orValue('') != request.namespace ||
        params.spec.claimRef.name != object.metadata.name || has(params.spec.claimRef.uid) ||
        object.spec.?volumeName.orValue('') == params.metadata.name
      messageExpression: "'held by Antipode: this PVC is being recreated for PersistentVolume ' + params.metadata.name"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-successors
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}-successors
  validationActions: [Deny]
  paramRef:
    selector:
      matchLabels: { antipode.dev/successor: "true" }
    parameterNotFoundAction: Allow
{{- if not .Values.bothWays }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-pvcs
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [persistentvolumeclaims]
        operations: [DELETE]
  matchConditions:
    - name: account
      expression: request.userInfo.username == {{ $user | squote }}
    - name: outside-antipode
      expression: "!(request.namespace in ['antipode-data', {{ .Release.Namespace | squote }}])"
  validations:
    - expression: oldObject.metadata.?annotations[?'antipode.dev/data-of'].orValue('').startsWith('restic/')
      message: without bothWays, this account may only delete the PVCs that the mover has restored
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-pvcs
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}-pvcs
  validationActions: [Deny]
{{- end }}
{{- end }}
