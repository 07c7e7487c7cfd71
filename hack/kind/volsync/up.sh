#!/bin/bash
# Installs VolSync and a load balancer controller in both regions of the clusters created by ../up.sh.
. "$(dirname "$0")/../lib.sh"
IMAGE=localhost/antipode-kind/volsync:0.14.0

build() {
  local others='disable_rclone disable_restic disable_rsync disable_syncthing'
  (cd "$HERE/volsync" && compile build -tags "$others" \
    -o "$LAB/bin/volsync" github.com/backube/volsync/cmd)
}
source=$(cd "$HERE/volsync" && go mod download -json github.com/backube/volsync | jq -r .Dir)
image_of_volsync() {
  local context; context=$(mktemp -d "$LAB/volsync.XXXX")
  cp -r "$LAB/bin/volsync" "$source/mover-rsync-tls" "$context"
  image -q -t "$IMAGE" --build-arg DEBIAN="$(from "$DEBIAN")" -f "$HERE/volsync/Containerfile" "$context" >/dev/null
  chmod -R u+w "$context"; rm -r "$context"
}
install_in() {
  k "$1" apply --server-side -f "$source/config/crd/bases" >/dev/null
  k "$1" apply -f "$HERE/volsync/volsync.yaml" >/dev/null
}
[ -x "$LAB/bin/volsync" ] || timed 'build VolSync' build
timed 'image of VolSync' image_of_volsync
timed 'load images: VolSync' load "$IMAGE" eu-west eu-north
for region in eu-west eu-north; do install_in "$region"; done
"$HERE/load-balancers/up.sh"
for region in eu-west eu-north; do k "$region" -n volsync-system rollout status deployment --timeout=120s; done
