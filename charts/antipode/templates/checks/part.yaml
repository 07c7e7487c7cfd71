{{- /* `part` defaults to operator, so an upgrade that omits it would remove the region's account and its mover. */}}
{{- if and .Release.IsUpgrade (include "antipode.runs" .) }}
{{- range $part := list "source" "recovery" }}
{{- $role := lookup "rbac.authorization.k8s.io/v1" "ClusterRole" "" (printf "%s-%s" (include "antipode.fullname" $) $part) }}
{{- if include "antipode.owns" (list $ $role) }}
{{- fail (printf "This release has part=%s, and the upgrade would replace it with part=%s. Nothing was changed. Add --reset-then-reuse-values, or --set part=%s. To run the operator here too, install another release." $part $.Values.part $part) }}
{{- end }}
{{- end }}
{{- end }}
