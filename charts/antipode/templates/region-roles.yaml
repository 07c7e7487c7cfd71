{{- if not (include "antipode.runs" .) }}
{{- $name := printf "%s-%s" (include "antipode.fullname" .) .Values.part }}
{{- $restores := or (eq .Values.part "recovery") (not (empty .Values.bothWays)) }}
{{- $custom := $restores | ternary .Values.recovery.customGroups .Values.source.customGroups }}
{{- $core := list "configmaps" "endpoints" "limitranges" "namespaces" "persistentvolumeclaims" "persistentvolumes" "pods" "podtemplates" "replicationcontrollers" "resourcequotas" "secrets" "serviceaccounts" "services" }}
{{- $groups := list "admissionregistration.k8s.io" "apiextensions.k8s.io" "apiregistration.k8s.io" "apps" "autoscaling" "batch" "coordination.k8s.io" "discovery.k8s.io" "flowcontrol.apiserver.k8s.io" "gateway.networking.k8s.io" "groupsnapshot.storage.k8s.io" "networking.k8s.io" "node.k8s.io" "policy" "rbac.authorization.k8s.io" "resource.k8s.io" "scheduling.k8s.io" "snapshot.storage.k8s.io" "storage.k8s.io" "volsync.backube" }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
rules:
  # Every kind that is served may have to be copied. This covers no subresource: they are never listed.
  - apiGroups: ["*"]
    resources: ["*"]
    verbs: [list, watch]
  # The core group by name: `get` on all of it would allow pods/exec and the proxies.
  - apiGroups: [""]
    resources: {{ concat $core (list "nodes") | toJson }}
    verbs: [get]
  - apiGroups: {{ concat $groups $custom | uniq | toJson }}
    resources: ["*"]
    verbs: [get]
  {{- if .Values.hooks.enabled }}
  # For the hooks of scenarios. An exec over a WebSocket is a GET, so `get` is asked for, and by newer
  # API servers `create` too.
  - apiGroups: [""]
    resources: [pods/exec]
    verbs: [get, create]
  {{- end }}
  {{- if and (or .Values.volumes.snapshots (include "antipode.hasMover" .)) (not $restores) }}
  # Snapshots of the volumes of scenarios: taken, kept from being deleted along with their namespace
  # (patch), and deleted with their recovery point.
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshots]
    verbs: [create, delete]
  - apiGroups: [groupsnapshot.storage.k8s.io]
    resources: [volumegroupsnapshots]
    verbs: [create, delete]
  - apiGroups: [snapshot.storage.k8s.io, groupsnapshot.storage.k8s.io]
    resources: [volumesnapshotcontents, volumegroupsnapshotcontents]
    verbs: [patch, delete]
  {{- end }}
  {{- if include "antipode.hasMover" . }}
  # The mover reads a volume in its own namespace, through a second PersistentVolume or an imported snapshot.
  # See mover-policies.yaml for the limits.
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [create, patch, delete]
  - apiGroups: [snapshot.storage.k8s.io, groupsnapshot.storage.k8s.io]
    resources: [volumesnapshotcontents, volumegroupsnapshotcontents]
    verbs: [create]
  {{- end }}
  {{- if .Values.volumes.volsync }}
  # Copies by VolSync. The key of a connection is made in the recovery region and given to the source.
  - apiGroups: [volsync.backube]
    resources: [replicationsources, replicationdestinations]
    verbs: [create, patch, delete]
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create, patch]
  {{- end }}
  {{- if $restores }}
  # Snapshots are imported to look whether they can be read, and to restore from them: what is deleted
  # then stands for them only, and the snapshots themselves stay. Once this region is copied from, the
  # snapshots of its own volumes go with their recovery points; whoever may create them, as below,
  # must be able to.
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshots, volumesnapshotcontents]
    verbs: [delete]
  - apiGroups: [groupsnapshot.storage.k8s.io]
    resources: [volumegroupsnapshots, volumegroupsnapshotcontents]
    verbs: [delete]
  # What was copied is created again, and brought to the state of the point when it is ours already.
  - apiGroups: [""]
    resources: {{ $core | toJson }}
    verbs: [create, patch]
  - apiGroups: {{ concat $groups $custom | uniq | toJson }}
    resources: ["*"]
    verbs: [create, patch]
  {{- if .Values.bothWays }}
  # The gate is changed by compare-and-swap. On a return, claims make way and their volumes are kept.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingadmissionpolicies]
    verbs: [update]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [delete]
  {{- end }}
  {{- if or .Values.recovery.removal .Values.bothWays }}
  # A standby, and a region on a return, lose what the source has no more. Namespaces and volumes are never deleted.
  - apiGroups: [""]
    resources: {{ without $core "namespaces" "persistentvolumeclaims" "persistentvolumes" | toJson }}
    verbs: [delete]
  - apiGroups: {{ concat $groups $custom | uniq | toJson }}
    resources: ["*"]
    verbs: [delete]
  {{- end }}
  {{- if .Values.recovery.tests }}
  # For tests: what they make is removed with its namespace, and their checks ask Services and run
  # commands. The policies below hold this to the namespaces of tests.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [delete]
  - apiGroups: [""]
    resources: [services/proxy, pods/exec]
    verbs: [get, create, update, delete]
  {{- end }}
  # Asked for by the admission plugin OwnerReferencesPermissionEnforcement, which e.g. OpenShift has, of
  # whoever creates what holds up the deletion of its owner. Kubernetes itself has nothing at such a path.
  - apiGroups: ["*"]
    resources: ["*/finalizers"]
    verbs: [update]
  # The API server lets nobody create a role that allows more than its creator may do. The roles of
  # the applications that are restored allow things that Antipode must not do itself, e.g. deleting:
  # `escalate` lets it recreate such a role, `bind` its binding. Whoever holds this account can
  # therefore become administrator of this cluster: keep its kubeconfig accordingly.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [roles, clusterroles]
    verbs: [escalate, bind]
  {{- end }}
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
{{- if $restores }}
---
# Now and then a volume is restored here, to see that it can be, and deleted again.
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
{{- end }}
{{- if .Values.velero.enabled }}
---
# For `replication.engine: velero`: Antipode asks the Velero of this cluster to do its work.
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
  # What a data mover is to move, and whether it has taken that up.
  - apiGroups: [velero.io]
    resources: [datauploads, datadownloads]
    verbs: [get, list]
  # `delete` is for the records of its own: backups are deleted by Velero, on request.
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
{{- if .Values.token.create }}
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
