{{- define "antipode.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 40 | trimSuffix "-" -}}
{{- end -}}

{{- define "antipode.fullname" -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride | trimSuffix "-" -}}
{{- else if contains (include "antipode.name" .) .Release.Name -}}
{{- .Release.Name | trunc 52 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name (include "antipode.name" .) | trunc 52 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}

{{/* Non-empty for the parts that run Antipode. The other parts only grant it access. */}}
{{- define "antipode.runs" -}}
{{- if has .Values.part (list "operator" "observer") }}true{{ end -}}
{{- end -}}

{{/* One ServiceAccount per cluster for all parts, so a source that becomes a recovery region keeps its token. */}}
{{- define "antipode.serviceAccount" -}}
{{- $default := include "antipode.fullname" . -}}
{{- if not (include "antipode.runs" .) }}{{ $default = printf "%s-region" $default }}{{ end -}}
{{- default $default .Values.serviceAccount.name -}}
{{- end -}}

{{- define "antipode.selector" -}}
app.kubernetes.io/name: {{ include "antipode.name" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{/* Flux appends "+" and a digest to the chart's version, which a label cannot hold. */}}
{{- define "antipode.chart" -}}
{{- printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimAll "-_." -}}
{{- end -}}

{{- define "antipode.labels" -}}
{{ include "antipode.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
app.kubernetes.io/component: {{ .Values.part }}
helm.sh/chart: {{ include "antipode.chart" . | quote }}
{{- end -}}

{{/* The console needs its own name label, because the operator's Service and Deployment select Pods by name. */}}
{{- define "antipode.consoleSelector" -}}
app.kubernetes.io/name: {{ include "antipode.name" . }}-console
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{- define "antipode.consoleLabels" -}}
{{ include "antipode.consoleSelector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
app.kubernetes.io/component: console
helm.sh/chart: {{ include "antipode.chart" . | quote }}
{{- end -}}

{{- define "antipode.image" -}}
{{ printf "%s:%s" .Values.image.repository (default .Chart.AppVersion .Values.image.tag) }}
{{- end -}}

{{/* Not empty in a region with the mover. */}}
{{- define "antipode.hasMover" -}}
{{- if and .Values.mover.enabled (not (include "antipode.runs" .)) }}true{{ end -}}
{{- end -}}

{{/* Non-empty if Pods name their user and group. OpenShift assigns them from the namespace's range, and rejects others. */}}
{{- define "antipode.hasFixedIDs" -}}
{{- $mode := .Values.fixedIDs -}}
{{- $openShift := .Capabilities.APIVersions.Has "security.openshift.io/v1" -}}
{{- if or (eq $mode "Always") (and (eq $mode "Auto") (not $openShift)) }}true{{ end -}}
{{- end -}}

{{/* Takes `root`, and `hasStore` for a Pod that writes to the store volume. */}}
{{- define "antipode.podSecurityContext" -}}
{{- $context := dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault") -}}
{{- if .hasStore }}{{ $_ := set $context "fsGroupChangePolicy" "OnRootMismatch" }}{{ end -}}
{{- if include "antipode.hasFixedIDs" .root -}}
{{- $_ := set $context "runAsUser" 65532 -}}
{{- $_ := set $context "runAsGroup" 65532 -}}
{{- if .hasStore }}{{ $_ := set $context "fsGroup" 65532 }}{{ end -}}
{{- end -}}
{{- range $field, $value := .root.Values.podSecurityContext }}{{ $_ := set $context $field $value }}{{ end -}}
{{- toYaml $context -}}
{{- end -}}

{{- define "antipode.securityContext" -}}
{{- $context := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) -}}
{{- range $field, $value := .Values.securityContext }}{{ $_ := set $context $field $value }}{{ end -}}
{{- toYaml $context -}}
{{- end -}}

{{/* Fails if the extra variables and volumes conflict with the chart's own, or a mount has no volume. */}}
{{- define "antipode.checkExtras" -}}
{{- range .Values.extraEnv -}}
{{- if eq .name "POD_NAME" }}{{ fail "extraEnv: POD_NAME identifies a replica in leader election and cannot be changed. Remove it." }}{{ end -}}
{{- end -}}
{{- $volumes := empty .Values.store.existingClaim | ternary (list "tmp") (list "store" "tmp") -}}
{{- range .Values.extraVolumes -}}
{{- if has .name $volumes }}{{ fail (printf "extraVolumes: the name %s is already in use. Choose another." .name) }}{{ end -}}
{{- $volumes = append $volumes .name -}}
{{- end -}}
{{- range .Values.extraVolumeMounts -}}
{{- if not (has .name $volumes) }}{{ fail (printf "extraVolumeMounts: there is no volume named %s. Add it to extraVolumes." .name) }}{{ end -}}
{{- end -}}
{{- end -}}

{{- define "antipode.hasConsole" -}}
{{- if and (eq .Values.part "operator") .Values.console.enabled }}true{{ end -}}
{{- end -}}

{{- define "antipode.downloads" -}}
{{ include "antipode.fullname" . | trunc 53 | trimSuffix "-" }}-downloads
{{- end }}

{{/* The operator would not start with these identities (src/api/region-identities.ts), so fail before it is replaced. */}}
{{- define "antipode.checkIdentities" -}}
{{- $fields := dict "EKS" (list "clusterARN" "roleARN") "GKE" (list "serviceAccount") "AKS" (list "clientID" "tenantID") -}}
{{- $regions := dict -}}
{{- range $region, $one := .Values.regionIdentities -}}
{{- range keys (omit $one "provider") -}}
{{- if not (has . (default list (get $fields $one.provider))) }}{{ fail (printf "regionIdentities.%s.%s does not apply to the provider %s. Remove it." $region . $one.provider) }}{{ end -}}
{{- end -}}
{{- $scope := list $one.provider (base (get $one "clusterARN")) $one.roleARN $one.serviceAccount (lower (get $one "clientID")) | toJson -}}
{{- if and (hasKey $regions $scope) (ne $one.provider "ServiceAccount") -}}
{{- fail (printf "regionIdentities: %s and %s would accept each other's tokens. Give each its own roleARN, serviceAccount or clientID; only one can be InCluster." (get $regions $scope) $region) -}}
{{- end -}}
{{- $_ := set $regions $scope $region -}}
{{- end -}}
{{- end -}}

{{/* Lists the first names of a list, and counts the others. */}}
{{- define "antipode.firstFew" -}}
{{- chunk 5 . | first | join ", " }}{{ if gt (len .) 5 }} and {{ sub (len .) 5 }} more{{ end -}}
{{- end -}}

{{/* Commands that store a kubeconfig with a ServiceAccount's token. Takes `namespace`, `account` and `context`, the cluster that gets it. */}}
{{- define "antipode.connect" }}
  cluster=$(kubectl --context $name config view --minify --flatten -o jsonpath='{.clusters[0].cluster}')
  token=$(kubectl --context $name -n {{ .namespace }} get secret {{ .account }} -o jsonpath='{.data.token}' | base64 -d)
  echo "{ current-context: c, contexts: [{ name: c, context: { cluster: c, user: c } }],
    clusters: [{ name: c, cluster: $cluster }], users: [{ name: c, user: { token: $token } }] }" |
    kubectl --context {{ .context }} -n {{ .namespace }} create secret generic $name-kubeconfig --from-file=kubeconfig=/dev/stdin
{{- end -}}

{{/* Takes the root context and the result of a lookup. Non-empty if that object exists and belongs to this release. */}}
{{- define "antipode.owns" -}}
{{- $release := (first .).Release -}}
{{- $marks := dig "metadata" "annotations" dict (last .) -}}
{{- if and (eq (get $marks "meta.helm.sh/release-name") $release.Name) (eq (get $marks "meta.helm.sh/release-namespace") $release.Namespace) }}true{{ end -}}
{{- end -}}
