{{- /* Helm renders deeper folders first, so this fails before another template meets a missing value. */}}
{{- if lt (int .Values.defaultsRevision) 1 }}
{{- fail (printf "--reuse-values would keep the defaults of the earlier chart, which has no fencing, no volume data and no lasting store. Nothing was changed. Repeat the command with --reset-then-reuse-values (Helm 3.14 or later) instead, which keeps the values that you have set:\n\n  helm upgrade %s CHART --namespace %s --reset-then-reuse-values\n" .Release.Name .Release.Namespace) }}
{{- end }}
