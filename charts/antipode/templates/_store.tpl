{{/* The installation's bucket as JSON, in the format of spec.replication.store. Empty if there is none. */}}
{{- define "antipode.bucket" -}}
{{- range $kind, $bucket := pick .Values.store "s3" "azure" "gcs" -}}
{{- if $bucket }}{{ dict $kind $bucket | toJson }}{{ end -}}
{{- end -}}
{{- end -}}

{{/* The rules of src/api/v1alpha1/dr-scenario-store.ts that span fields. values.schema.json has the others. */}}
{{- define "antipode.checkStore" -}}
{{- $store := .Values.store -}}
{{- if gt (len (compact (list $store.s3 $store.azure $store.gcs))) 1 -}}
{{- fail "store: set only one of s3, azure and gcs. To remove one from a release, set it to null, as in --set store.s3=null." -}}
{{- end -}}
{{- with ($store.s3).encryption -}}
{{- if and .kmsKeyId (ne .algorithm "aws:kms") }}{{ fail "store.s3.encryption.kmsKeyId needs the algorithm aws:kms." }}{{ end -}}
{{- end -}}
{{- with ($store.s3).objectLock -}}
{{- $isDuration := regexMatch "^([1-9][0-9]{0,3}d)?([0-9]{1,5}h)?([0-9]{1,7}m)?([0-9]{1,8}s)?$" .period -}}
{{- if not (and $isDuration (le (len .period) 16) (regexMatch "[1-9][0-9]*[dhm]" .period)) -}}
{{- fail (printf "store.s3.objectLock.period is %q. Write whole days, hours or minutes, such as 7d or 168h." .period) -}}
{{- end -}}
{{- end -}}
{{- range $kind, $bucket := pick $store "azure" "gcs" -}}
{{- if and ($bucket).endpoint (not ($bucket).credentialsSecret) -}}
{{- if not (and (eq $kind "azure") (regexMatch "[.]blob[.]core[.](windows[.]net|usgovcloudapi[.]net|chinacloudapi[.]cn)$" $bucket.endpoint)) -}}
{{- fail (printf "store.%s.endpoint is a custom endpoint, to which the operator does not send its own identity. Set store.%s.credentialsSecret." $kind $kind) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The directories whose files are lost with the Pod, separated by commas. */}}
{{- define "antipode.temporaryDirs" -}}
{{- $volumes := list "tmp" -}}
{{- range .Values.extraVolumes -}}
{{- /* A volume without a source is an emptyDir. */ -}}
{{- if or (hasKey . "emptyDir") (hasKey . "ephemeral") (eq (len .) 1) }}{{ $volumes = append $volumes .name }}{{ end -}}
{{- end -}}
{{- $dirs := list "/tmp" "/dev/shm" -}}
{{- $isStoreMounted := .Values.store.existingClaim -}}
{{- range .Values.extraVolumeMounts -}}
{{- if has .name $volumes }}{{ $dirs = append $dirs .mountPath -}}
{{- else if hasPrefix "/var/lib/antipode" .mountPath }}{{ $isStoreMounted = true }}{{ end -}}
{{- end -}}
{{- if not $isStoreMounted }}{{ $dirs = append $dirs "/var/lib/antipode" }}{{ end -}}
{{- uniq $dirs | join "," -}}
{{- end -}}
