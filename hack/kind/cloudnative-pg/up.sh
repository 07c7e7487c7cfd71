#!/bin/bash
# Installs CloudNativePG and a load balancer controller in both regions of the clusters created by ../up.sh.
. "$(dirname "$0")/images.sh"

for name in "$OPERATOR" "$POSTGRESQL" "$REDIS"; do make_image "$name"; load "$name" eu-west eu-north; done
release=$(source_of cloudnative-pg)/releases/cnpg-$VERSION.yaml
for region in eu-west eu-north; do
  sed "s#ghcr.io/cloudnative-pg/cloudnative-pg:$VERSION#$OPERATOR#; s/imagePullPolicy: Always/imagePullPolicy: IfNotPresent/" "$release" |
    k "$region" apply --server-side -f - >/dev/null
done
"$HERE/load-balancers/up.sh"
for region in eu-west eu-north; do k "$region" -n cnpg-system rollout status deployment --timeout=300s; done
