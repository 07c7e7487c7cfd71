{{- if not (include "antipode.runs" .) }}
{{- $name := printf "%s-%s" (include "antipode.fullname" .) .Values.part }}
{{- $custom := .Values.recovery.customGroups }}
{{- $core := list "configmaps" "endpoints" "limitranges" "namespaces" "persistentvolumeclaims" "persistentvolumes" "pods" "podtemplates" "replicationcontrollers" "resourcequotas" "secrets" "serviceaccounts" "services" }}
{{- $groups := list "admissionregistration.k8s.io" "apiextensions.k8s.io" "apiregistration.k8s.io" "apps" "autoscaling" "batch" "coordination.k8s.io" "discovery.k8s.io" "flowcontrol.apiserver.k8s.io" "gateway.networking.k8s.io" "groupsnapshot.storage.k8s.io" "networking.k8s.io" "node.k8s.io" "policy" "rbac.authorization.k8s.io" "resource.k8s.io" "scheduling.k8s.io" "snapshot.storage.k8s.io" "storage.k8s.io" "volsync.backube" }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
rules:
  # Any served kind may need to be replicated. This grants no subresource access, as subresources are never listed.
  - apiGroups: ["*"]
    resources: ["*"]
    verbs: [list, watch]
  # Core resources are named explicitly, because `get` on all of them would allow pods/exec and the proxies.
  - apiGroups: [""]
    resources: {{ concat $core (list "nodes") | toJson }}
    verbs: [get]
  - apiGroups: {{ concat $groups $custom | uniq | toJson }}
    resources: ["*"]
    verbs: [get]
  {{- if .Values.hooks.enabled }}
  # For scenario hooks. An exec over WebSocket is a GET, so it requires `get`. Newer API servers also
  # require `create`.
  - apiGroups: [""]
    resources: [pods/exec]
    verbs: [get, create]
  # For hooks with freezeGuest.
  - apiGroups: [subresources.kubevirt.io]
    resources: [virtualmachineinstances/freeze, virtualmachineinstances/unfreeze]
    verbs: [update]
  {{- end }}
  {{- if include "antipode.hasMover" . }}
  # The mover reads a volume in its own namespace, through a second PersistentVolume or an imported snapshot.
  # See mover-policies.yaml for the limits.
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [delete]
  # Block copies look up the changed block tracking service of a CSI driver.
  - apiGroups: [cbt.storage.k8s.io]
    resources: [snapshotmetadataservices]
    verbs: [get]
  {{- end }}
  {{- if .Values.volumes.volsync }}
  - apiGroups: [volsync.backube]
    resources: [replicationsources, replicationdestinations]
    verbs: [delete]
  {{- end }}
  # Snapshots are imported to verify and restore them. Deleting the imported objects keeps the underlying
  # snapshots. After replication is reversed, this region's own snapshots are deleted with their recovery
  # points, so the permission to create them (below) requires the permission to delete them.
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshots, volumesnapshotcontents]
    verbs: [delete]
  - apiGroups: [groupsnapshot.storage.k8s.io]
    resources: [volumegroupsnapshots, volumegroupsnapshotcontents]
    verbs: [delete]
  # A restore creates the replicated objects, and patches those that Antipode already owns to match the recovery point.
  - apiGroups: [""]
    resources: {{ $core | toJson }}
    verbs: [create, patch]
  - apiGroups: {{ concat $groups $custom | uniq | toJson }}
    resources: ["*"]
    verbs: [create, patch]
  # A KubeVirt VM with runStrategy Manual that was running in the source is started after it is restored.
  - apiGroups: [subresources.kubevirt.io]
    resources: [virtualmachines/start]
    verbs: [update]
  {{- if .Values.bothWays }}
  # The fence is updated by compare-and-swap. Failback replaces PVCs and retains their volumes.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingadmissionpolicies]
    verbs: [update]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [delete]
  {{- else if include "antipode.hasMover" . }}
  # A restored PVC is recreated if its Pod cannot reach its volume. See mover-policies.yaml for the limits.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [delete]
  {{- end }}
  {{- if or .Values.recovery.removal .Values.bothWays }}
  # A standby or failback removes objects that no longer exist in the source. Namespaces and volumes are never deleted.
  - apiGroups: [""]
    resources: {{ without $core "namespaces" "persistentvolumeclaims" "persistentvolumes" | toJson }}
    verbs: [delete]
  - apiGroups: {{ concat $groups $custom | uniq | toJson }}
    resources: ["*"]
    verbs: [delete]
  {{- else if or .Values.hooks.enabled .Values.recovery.tests (include "antipode.hasMover" .) }}
  # For starting clustered databases, and for asking the scheduler. See placeholder-policy.yaml for the limits.
  - apiGroups: [""]
    resources: [pods]
    verbs: [delete]
  {{- end }}
  # Dry runs and DR tests delete the namespaces that they create. A policy in test-policies.yaml protects all others.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [delete]
  {{- if .Values.recovery.tests }}
  # The checks of DR tests query Services and run commands. A policy in test-policies.yaml restricts this to DR test
  # namespaces.
  - apiGroups: [""]
    resources: [services/proxy]
    verbs: [get, create, update, delete]
  - apiGroups: [""]
    resources: [pods/exec]
    verbs: [get, create]
  {{- end }}
  {{- if .Values.recovery.moveChecks }}
  # For checks with beforeDNS, which query Services and run commands in production namespaces.
  - apiGroups: [""]
    resources: [services/proxy]
    verbs: [get, create, update, patch, delete]
  # `update` allows nothing. It shows the operator that no policy confines it to DR tests.
  - apiGroups: [""]
    resources: [pods/exec]
    verbs: [get, create, update]
  {{- end }}
  # The OwnerReferencesPermissionEnforcement admission plugin (enabled on OpenShift, for example) requires this
  # to create objects with blockOwnerDeletion. Kubernetes serves nothing at this path.
  - apiGroups: ["*"]
    resources: ["*/finalizers"]
    verbs: [update]
  # The API server rejects a role that grants more than its creator holds. Restored applications have roles with
  # permissions that Antipode itself must not have, such as delete. `escalate` lets it recreate such a role, and
  # `bind` its binding. Anyone with this ServiceAccount's credentials can therefore become cluster
  # administrator, so protect its kubeconfig accordingly.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [roles, clusterroles]
    verbs: [escalate, bind]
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
    name: {{ include "antipode.serviceAccount" . }}
    namespace: {{ .Release.Namespace }}
---
# Antipode periodically verifies a volume by restoring it here and then deleting it.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-volume-checks
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get, create, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-volume-checks
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-volume-checks
subjects:
  - kind: ServiceAccount
    name: {{ include "antipode.serviceAccount" . }}
    namespace: {{ .Release.Namespace }}
{{- if .Values.velero.enabled }}
---
# For `replication.engine: velero`, where Antipode delegates to this cluster's Velero.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-velero
  namespace: {{ .Values.velero.namespace }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
rules:
  - apiGroups: [velero.io]
    resources: [backupstoragelocations]
    verbs: [get, list]
  # Shows which volumes the data mover must transfer, and whether it has started.
  - apiGroups: [velero.io]
    resources: [datauploads, datadownloads]
    verbs: [get, list]
  # `delete` is for Antipode's own request records. Velero deletes the backups on request.
  - apiGroups: [velero.io]
    resources: [backups, restores, deletebackuprequests]
    verbs: [get, list, create, update, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-velero
  namespace: {{ .Values.velero.namespace }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-velero
subjects:
  - kind: ServiceAccount
    name: {{ include "antipode.serviceAccount" . }}
    namespace: {{ .Release.Namespace }}
{{- end }}
{{- /* An upgrade that omits token.create must not disconnect the region. */}}
{{- $token := lookup "v1" "Secret" .Release.Namespace (include "antipode.serviceAccount" .) }}
{{- if or .Values.token.create (and (not .Values.trustedUsers) (include "antipode.owns" (list . $token))) }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "antipode.serviceAccount" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
  annotations:
    kubernetes.io/service-account.name: {{ include "antipode.serviceAccount" . }}
type: kubernetes.io/service-account-token
{{- end }}
{{- end }}
