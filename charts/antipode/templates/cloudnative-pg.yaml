{{- if and (not (include "antipode.runs" .)) .Values.replicators.cloudNativePG }}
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
    - name: major
      expression: >-
        [oldObject, object].map(c, has(c.spec.imageCatalogRef) ? string(c.spec.imageCatalogRef.major) :
          string(c.spec.?imageName.orValue('')).split('@')[0].find(':[0-9]+[^/:]*$').find('[0-9]+'))
    - name: epoch
      expression: "[oldObject, object].map(c, int(c.metadata.?annotations['antipode.dev/epoch'].orValue('0')))"
  validations:
    - expression: "!variables.isReplica[0] || variables.isReplica[1] || variables.epoch[1] > variables.epoch[0]"
      message: >-
        this change would promote a replica that Antipode manages. Run kubectl dr switchover or failover, or raise the
        annotation antipode.dev/epoch by one in the same change
    - expression: "!variables.isReplica[0] || '' in variables.major || variables.major[0] == variables.major[1]"
      message: >-
        a replica cannot run a major upgrade, and would stay down. Upgrade the primary first. This change is accepted
        once the replica has been cloned again
---
# Dry runs are exempt, because Flux applies its ignore rules only after one.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-link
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
    - name: stored
      expression: "!request.?dryRun.orValue(false)"
  variables:
    - name: archives
      expression: >-
        object.spec.?plugins.orValue([]).filter(p, p.?isWALArchiver.orValue(false)).map(p, p.?parameters.serverName.orValue('')) +
        [object].filter(c, c.spec.?backup.barmanObjectStore.hasValue()).map(c, c.spec.backup.barmanObjectStore.?serverName.orValue(''))
    - name: isLinked
      expression: >-
        [oldObject, object].map(c, c.spec.?externalClusters.orValue([]).exists(e, e.name.startsWith('antipode-') && has(e.sslKey)))
  validations:
    - expression: variables.archives.all(name, name == object.metadata.?annotations['antipode.dev/archive'].orValue(name))
      message: >-
        this Cluster is a clone with its own WAL archive. Make your deployer ignore /spec/plugins or
        /spec/backup/barmanObjectStore/serverName, or give serverName and the annotation antipode.dev/archive the same value
    - expression: "!variables.isLinked[0] || variables.isLinked[1] || !object.spec.?replica.source.orValue('').startsWith('antipode-')"
      message: this change would cut the link to the other region. Make your deployer ignore /spec/externalClusters
{{- range list "status" "promotion" "link" }}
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
