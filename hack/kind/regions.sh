#!/bin/bash
# Sets up the environment that exists before Antipode is installed: storage with snapshots, and a shop with 10,000
# orders in eu-west.
. "$(dirname "$0")/lib.sh"

storage() {
  local cluster
  for cluster in "${CLUSTERS[@]}"; do
    k "$cluster" annotate storageclass standard storageclass.kubernetes.io/is-default-class- >/dev/null
    k "$cluster" apply --server-side -f "$ANTIPODE/hack/lab/csi-driver/crds" >/dev/null
    k "$cluster" wait --for=condition=Established --timeout=30s crd/volumesnapshotclasses.snapshot.storage.k8s.io >/dev/null
    # A test may have switched to the driver that attaches, which `apply` cannot undo.
    if attaches "$cluster"; then continue; fi
    if is_strict "$cluster"; then k "$cluster" apply -k "$HERE/csi"; else k "$cluster" apply -f "$HERE/csi/driver.yaml"; fi >/dev/null
  done
  for cluster in "${CLUSTERS[@]}"; do k "$cluster" -n kube-system rollout status daemonset/csi-lab daemonset/csi-lab-node --timeout=120s; done
}
shop() {
  k eu-west apply -f "$HERE/app/shop.yaml" >/dev/null
  k eu-west -n shop-data rollout status statefulset/db --timeout=120s
  k eu-west -n shop-data exec -i db-0 -- psql -h 127.0.0.1 -v ON_ERROR_STOP=1 <"$HERE/app/rows.sql"
  k eu-west -n shop rollout status deployment/web --timeout=120s
}
timed 'load images: csi' load localhost/antipode-kind/csi:1 "${CLUSTERS[@]}"
timed 'load images: shop' load localhost/antipode-kind/shop:1 eu-west eu-north
timed 'storage' storage
[ "${1:-}" = --without-shop ] || timed 'shop' shop
if has_image "$MADE_NODE"; then "$HERE/without-registry/network-policies.sh"; fi
