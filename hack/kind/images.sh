#!/bin/bash
# Builds the images of the shop and the CSI driver.
. "$(dirname "$0")/lib.sh"

shop() { image -q -t localhost/antipode-kind/shop:1 --build-arg DEBIAN="$(from "$DEBIAN")" -f "$HERE/images/shop.Containerfile" "$HERE/app"; }

csi() {
  local context sidecars=registry.k8s.io/sig-storage
  context=$(mktemp -d "$LAB/csi.XXXX")
  bundle() {
    NODE_PATH=$ANTIPODE/node_modules "$ANTIPODE/node_modules/.bin/esbuild" "$1" --bundle --platform=node --format=esm --log-level=warning \
      --banner:js="import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" --outfile="$context/$2"
  }
  bundle "$ANTIPODE/hack/lab/csi-driver/main.ts" driver.mjs
  bundle "$HERE/csi/node-plugin.mjs" node-plugin.mjs
  bundle "$HERE/csi/tracking.ts" tracking.mjs
  cp "$ANTIPODE/hack/lab/csi-driver/csi.proto" "$HERE/csi/registration.proto" "$context"
  image -q -t localhost/antipode-kind/csi:1 -f "$HERE/images/csi.Containerfile" --build-arg NODE="$(from "$NODE_BASE")" \
    --build-arg PROVISIONER="$(from $sidecars/csi-provisioner:v6.4.1)" --build-arg SNAPSHOTTER="$(from $sidecars/csi-snapshotter:v8.7.1)" \
    --build-arg CONTROLLER="$(from $sidecars/snapshot-controller:v8.7.1)" --build-arg ATTACHER="$(from $sidecars/csi-attacher:$ATTACHER)" "$context"
  rm -r "$context"
}
timed 'shop image (PostgreSQL)' shop
timed 'CSI driver image' csi
