#!/bin/bash
# Installs Rancher's local-path provisioner in both regions, from the upstream manifest, with the StorageClass `local-path`.
# It replaces the older one that kind's node image may have. Its helper Pods need an image with a shell: the
# argument, or by default the shop's. The volumes are in /var, which is a real file system, unlike the rest of a node.
. "$(dirname "$0")/lib.sh"
IMAGE=$(from "docker.io/rancher/local-path-provisioner:$LOCAL_PATH")
source=$(go mod download -json "github.com/rancher/local-path-provisioner@$LOCAL_PATH" | jq -r .Dir)

if has_image "$IMAGE"; then load "$IMAGE" eu-west eu-north; fi
for region in eu-west eu-north; do
  sed -e "s#image: docker.io/rancher/.*#image: $IMAGE#" -e "s#image: docker.io/library/busybox#image: ${1:-$MADE/shop:1}#" \
    -e 's#/opt/local-path-provisioner#/var/local-path-provisioner#' \
    "$source/deploy/local-path-storage.yaml" | k "$region" apply --server-side --force-conflicts -f - >/dev/null
done
for region in eu-west eu-north; do k "$region" -n local-path-storage rollout status deployment --timeout=120s; done
