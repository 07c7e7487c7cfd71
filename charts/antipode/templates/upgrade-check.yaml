{{- /* Refuses an upgrade after which the operator would reject scenarios that it now protects. It reports all causes at once. */}}
{{- if and .Release.IsUpgrade (eq .Values.part "operator") (.Capabilities.APIVersions.Has "antipode.dev/v1alpha1/DRScenario") }}
{{- $api := "antipode.dev/v1alpha1" }}
{{- $objects := (lookup $api "DRScenario" "" "").items | default list }}
{{- if .Capabilities.APIVersions.Has "antipode.dev/v1alpha1/DRPolicy" }}
{{- $objects = concat $objects ((lookup $api "DRPolicy" "" "").items | default list) }}
{{- end }}
{{- $withoutRules := list }}
{{- range (lookup $api "RegionHealth" "" "").items }}
{{- if not (hasKey .spec "access") }}{{ $withoutRules = append $withoutRules .metadata.name }}{{ end }}
{{- end }}
{{- $administrators := printf "^(%s)$" (append .Values.access.administrators .Release.Namespace | join "|" | replace "*" ".*") }}
{{- $droppedClaim := "" }}
{{- range dig "spec" "template" "spec" "volumes" list (lookup "apps/v1" "Deployment" .Release.Namespace (include "antipode.fullname" .)) }}
{{- if and (eq .name "store") (not $.Values.store.existingClaim) }}{{ $droppedClaim = dig "persistentVolumeClaim" "claimName" "" . }}{{ end }}
{{- end }}
{{- $hasStore := or (include "antipode.bucket" .) .Values.store.existingClaim }}
{{- $temporary := include "antipode.temporaryDirs" . | splitList "," }}

{{- $denied := list }}{{ $teams := list }}{{ $withoutStore := list }}{{ $inPod := list }}{{ $onClaim := list }}
{{- range $object := $objects }}
{{- /* One that is already rejected loses nothing, and must not let its author block upgrades. */}}
{{- $isRejected := false }}
{{- range dig "status" "conditions" list $object }}
{{- if and (has .type (list "Accepted" "Ready")) (eq .status "False") }}
{{- if or (has .reason (list "AccessDenied" "NoStore")) (not $object.status.acceptedSpec) }}{{ $isRejected = true }}{{ end }}
{{- end }}
{{- end }}
{{- if not (or $isRejected .metadata.deletionTimestamp) }}
{{- $name := printf "%s %s/%s" .kind .metadata.namespace .metadata.name }}

{{- if and (not $.Values.access.closed) (not (regexMatch $administrators .metadata.namespace)) (or (has .spec.source.region $withoutRules) (has .spec.recovery.region $withoutRules)) }}
{{- $denied = append $denied $name }}{{ $teams = append $teams .metadata.namespace }}
{{- end }}

{{- $store := ((.spec.template | default .spec).replication | default dict).store | default dict }}
{{- $path := dig "filesystem" "path" "/var/lib/antipode/points" $store | clean }}
{{- $isOnClaim := and $droppedClaim (dig "status" "acceptedSpec" "" $object) (not (omit (dig "status" "acceptedSpec" "replication" "store" dict $object) "filesystem")) (hasPrefix "/var/lib/antipode/" $path) }}
{{- range dig "status" "recoveryPoints" list $object }}
{{- if and $droppedClaim (hasPrefix "/var/lib/antipode/" (dig "store" "filesystem" "path" "" .)) }}{{ $isOnClaim = true }}{{ end }}
{{- end }}
{{- if $isOnClaim }}{{ $onClaim = append $onClaim $name }}
{{- else if omit $store "filesystem" }}
{{- else if eq $path "/var/lib/antipode/points" }}
{{- if not $hasStore }}{{ $withoutStore = append $withoutStore $name }}{{ end }}
{{- else }}
{{- range $temporary }}
{{- if hasPrefix (printf "%s/" (clean .)) (printf "%s/" $path) }}{{ $inPod = append $inPod $name }}{{ end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- $problems := list }}
{{- with $denied }}
{{- $problems = append $problems (printf "%s would lose access, because a region without spec.access is open only to administrators. Give the regions access rules (docs/operate/security.md). If all who can create a DRScenario there may control the regions, add instead: --set 'access.administrators={%s}'" (include "antipode.firstFew" .) (concat $.Values.access.administrators $teams | uniq | join ",")) }}
{{- end }}
{{- with $withoutStore }}
{{- $problems = append $problems (printf "%s would have no store for recovery points. Set store.s3, store.azure or store.gcs, for example: --set store.s3.bucket=BUCKET,store.s3.region=REGION,store.s3.credentialsSecret=SECRET" (include "antipode.firstFew" .)) }}
{{- end }}
{{- with $onClaim }}
{{- $problems = append $problems (printf "%s would lose the recovery points on the PVC %s. Keep it until they have expired: --set store.existingClaim=%s" (include "antipode.firstFew" .) $droppedClaim $droppedClaim) }}
{{- end }}
{{- with uniq $inPod }}
{{- $problems = append $problems (printf "%s would be rejected, because spec.replication.store.filesystem.path is lost with the operator's Pod. First change spec.replication.store to a bucket, and wait for a recovery point there" (include "antipode.firstFew" .)) }}
{{- end }}
{{- with $problems }}
{{- fail (printf "This upgrade would stop protecting applications. Nothing was changed.\n\n- %s\n" (join "\n- " .)) }}
{{- end }}
{{- end }}
