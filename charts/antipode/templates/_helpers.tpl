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

{{/* Not empty in a region with the mover. `helm upgrade --reuse-values` from an older chart has no mover values. */}}
{{- define "antipode.hasMover" -}}
{{- if and (.Values.mover).enabled (not (include "antipode.runs" .)) }}true{{ end -}}
{{- end -}}
