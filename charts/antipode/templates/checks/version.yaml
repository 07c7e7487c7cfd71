{{- /* An upgrade starts from 0.5.0 or later, and no execution continues under another release series. */}}
{{- $installed := "" }}
{{- if .Release.IsUpgrade }}
{{- $roles := (lookup "rbac.authorization.k8s.io/v1" "ClusterRole" "" "").items | default list }}
{{- range $roles }}
{{- if include "antipode.owns" (list $ .) }}{{ $installed = dig "metadata" "labels" "app.kubernetes.io/version" $installed . }}{{ end }}
{{- end }}
{{- end }}
{{- with $installed }}
{{- if semverCompare "<0.5.0-0" . }}
{{- fail (printf "This release has version %s, and an upgrade must start from 0.5.0 or later. Nothing was changed. Upgrade all clusters to 0.5.0 first, with the steps in its manual." .) }}
{{- end }}
{{- $isOtherSeries := not (semverCompare (printf "~%d.%d.0-0" (semver .).Major (semver .).Minor) $.Chart.AppVersion) }}
{{- if and $isOtherSeries (eq $.Values.part "operator") ($.Capabilities.APIVersions.Has "antipode.dev/v1alpha1/DRExecution") }}
{{- $running := list }}
{{- range (lookup "antipode.dev/v1alpha1" "DRExecution" "" "").items }}
{{- if eq (dig "status" "phase" "" .) "Running" }}{{ $running = append $running (printf "%s/%s" .metadata.namespace .metadata.name) }}{{ end }}
{{- end }}
{{- with $running }}
{{- fail (printf "Running executions cannot continue under version %s: %s. Nothing was changed. Let them end, or run kubectl dr cancel, and repeat the upgrade." $.Chart.AppVersion (include "antipode.firstFew" .)) }}
{{- end }}
{{- end }}
{{- end }}
