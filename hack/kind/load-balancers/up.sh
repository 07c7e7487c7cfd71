#!/bin/bash
# Installs a load balancer controller in both regions.
. "$(dirname "$0")/../lib.sh"
for region in eu-west eu-north; do
  k "$region" apply -f "$HERE/load-balancers/load-balancers.yaml" >/dev/null
  k "$region" -n kube-system create configmap cloud --from-file="$HERE/load-balancers/load-balancers.mjs" --dry-run=client -o yaml |
    k "$region" apply -f - >/dev/null
done
for region in eu-west eu-north; do k "$region" -n kube-system rollout status deployment/cloud --timeout=120s; done
