#!/bin/bash
# Runs Flux's source and kustomize controllers in both regions.
. "$(dirname "$0")/../lib.sh"
IMAGE=$MADE/flux:1
CONTROLLERS=(source-controller kustomize-controller)

if ! has_image "$IMAGE"; then
  context=$(mktemp -d "$LAB/flux.XXXX")
  trap 'rm -rf "$context"' EXIT
  for name in "${CONTROLLERS[@]}"; do lab_program "$name"; cp -L "$LAB/bin/$name" "$context"; done
  image -q -t "$IMAGE" -f - "$context" <<<$'FROM scratch\nCOPY *-controller /'
fi
load "$IMAGE" eu-west eu-north
for region in eu-west eu-north; do
  for name in "${CONTROLLERS[@]}"; do
    source=$(go -C "$ANTIPODE/hack/lab/binaries/flux" mod download -json "github.com/fluxcd/$name" | jq -r .Dir)
    k "$region" apply --server-side -f "$source/config/crd/bases" >/dev/null
  done
  k "$region" apply -f "$HERE/flux/flux.yaml" >/dev/null
done
for region in eu-west eu-north; do k "$region" -n flux-system rollout status deployment/flux --timeout=300s; done
