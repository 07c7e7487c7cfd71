#!/bin/bash
# up.sh [REGION...]: installs CloudNativePG in these regions, by default both. Both get its images and load balancers.
. "$(dirname "$0")/images.sh"
[ $# -gt 0 ] || set -- eu-west eu-north

for name in "$OPERATOR" "$POSTGRESQL" "$REDIS"; do make_image "$name"; load "$name" eu-west eu-north; done
release=$(source_of cloudnative-pg)/releases/cnpg-$VERSION.yaml
for region; do
  sed "s#ghcr.io/cloudnative-pg/cloudnative-pg:$VERSION#$OPERATOR#; s/imagePullPolicy: Always/imagePullPolicy: IfNotPresent/" "$release" |
    k "$region" apply --server-side -f - >/dev/null
done
"$HERE/load-balancers/up.sh"
for region; do k "$region" -n cnpg-system rollout status deployment --timeout=300s; done
