{{- /* Both namespaces hold what users must not lose, so neither Helm nor a GitOps tool may delete them. */}}
{{- $kept := dict "helm.sh/resource-policy" "keep" "argocd.argoproj.io/sync-options" "Prune=false,Delete=false" "kustomize.toolkit.fluxcd.io/prune" "disabled" }}
{{- if not (include "antipode.runs" .) }}
# Mover Pods, their credentials and the pre-filled volumes. Tenants must have no access to this namespace.
# It does not depend on mover.enabled: an upgrade that turns that off would delete one that is not yet marked as kept.
apiVersion: v1
kind: Namespace
metadata:
  name: antipode-data
  labels:
    {{- include "antipode.labels" . | nindent 4 }}
    pod-security.kubernetes.io/enforce: baseline
  annotations:
    {{- toYaml $kept | nindent 4 }}
{{- else if and (eq .Values.part "operator") (ne .Release.Namespace "dr") (has "dr" .Values.access.administrators) (has "dr" (default (list "dr") .Values.scenarioNamespaces)) }}
{{- $existing := lookup "v1" "Namespace" "" "dr" }}
{{- if or (not $existing) (include "antipode.owns" (list . $existing)) }}
# For the administrators' scenarios. It has no labels, so that applying it to an existing one conflicts with nothing.
apiVersion: v1
kind: Namespace
metadata:
  name: dr
  annotations:
    {{- toYaml $kept | nindent 4 }}
{{- end }}
{{- end }}
