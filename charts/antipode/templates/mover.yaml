{{- if include "antipode.hasMover" . }}
{{- $name := printf "%s-mover" (include "antipode.fullname" .) }}
{{- /* OpenShift takes over a ServiceAccount's imagePullSecrets, which makes the next upgrade conflict. */}}
{{- $isOpenShift := .Capabilities.APIVersions.Has "security.openshift.io/v1" }}
# The operator reads this before it starts a Pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: antipode-mover
  namespace: antipode-data
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
data:
  image: {{ include "antipode.image" . | quote }}
  imagePullPolicy: {{ .Values.image.pullPolicy | quote }}
  waitingPriorityClassName: {{ $name }}-waiting
  {{- range $key := list "maxPods" "bandwidth" "memory" "cacheSize" "ephemeralStorage" "priorityClassName" "httpsProxy" "noProxy" }}
  {{ $key }}: {{ get $.Values.mover $key | quote }}
  {{- end }}
  {{- if $isOpenShift }}
  imagePullSecrets: {{ .Values.imagePullSecrets | toJson | quote }}
  {{- end }}
---
# For movers that wait for their next task. Any application preempts them, and autoscalers add no node for them.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: {{ $name }}-waiting
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
value: -1000
preemptionPolicy: Never
---
# Its Pods get no token for the Kubernetes API.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: antipode-mover
  namespace: antipode-data
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
  {{- with .Values.mover.serviceAccount.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- with and (not $isOpenShift) .Values.imagePullSecrets }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: antipode-data
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [create, delete]
  # Progress is read from the log.
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  # A waiting mover reads its tasks from standard input. Unlike pods/exec, this cannot start a program.
  - apiGroups: [""]
    resources: [pods/attach]
    verbs: [get, create]
  # A running mover gets renewed credentials through its Secret.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create, patch]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: antipode-data
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "antipode.serviceAccount" . }}
    namespace: {{ .Release.Namespace }}
---
# A driver's SnapshotMetadataService reports changed blocks only to those who may get the snapshot.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-tracking
  namespace: antipode-data
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
rules:
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshots]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-tracking
  namespace: antipode-data
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-tracking
subjects:
  - kind: ServiceAccount
    name: antipode-mover
    namespace: antipode-data
{{- if not (include "antipode.hasFixedIDs" .) }}
---
# The mover runs as root to preserve file ownership. OpenShift has no narrower built-in constraint that also allows
# its capabilities. Pod Security still limits its Pods.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-scc
  namespace: antipode-data
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
rules:
  - apiGroups: [security.openshift.io]
    resources: [securitycontextconstraints]
    resourceNames: [privileged]
    verbs: [use]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-scc
  namespace: antipode-data
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-scc
subjects:
  - kind: ServiceAccount
    name: antipode-mover
    namespace: antipode-data
{{- end }}
{{- end }}
