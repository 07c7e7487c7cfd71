#!/bin/bash
# up.sh NAME: installs the operator $OPERATORS/NAME.yaml in eu-west, and then its application NAME.yaml from this folder.
# Both regions get those of their images that exist on this machine.
. "$(dirname "$0")/../lib.sh"
operator=$OPERATORS/$1.yaml application=$HERE/operators/$1.yaml

for name in $(grep -ohE '[a-z0-9.]+(/[a-z0-9-]+)+:[A-Za-z0-9.-]+' "$operator" "$application" | sort -u); do
  if has_image "$name"; then load "$name" eu-west eu-north; fi
done
# A webhook answers only once its Pod runs and its CA has been injected.
deadline=$((SECONDS + 900))
for manifest in "$operator" "$application"; do
  restart=$((SECONDS + 90))
  until k eu-west apply --server-side -f "$manifest" >/dev/null; do
    ((SECONDS < deadline))
    # The injector sometimes misses the webhook's first CA. Its successor may wait over a minute for the Lease.
    if [ "$1" = cert-manager ] && [ "$manifest" = "$application" ] && ((SECONDS > restart)); then
      k eu-west -n cert-manager delete pod -l app.kubernetes.io/name=cainjector --wait=false
      restart=$((SECONDS + 180))
    fi
    sleep 10
  done
done
# This operator looks for each CRD once, and kubectl does not wait for them before it creates the Deployment.
if [ "$1" = prometheus ]; then
  k eu-west wait --for=condition=Established --timeout=2m crd --all >/dev/null
  k eu-west -n monitoring delete pod -l app.kubernetes.io/name=prometheus-operator
fi
