#!/bin/bash
# Installs CloudNativePG and a load balancer controller in both regions of the clusters created by ../up.sh.
. "$(dirname "$0")/../lib.sh"
VERSION=1.30.0
MODULE=github.com/cloudnative-pg/cloudnative-pg
OPERATOR=$MADE/cloudnative-pg:$VERSION
POSTGRESQL=$MADE/postgresql:15
context=$LAB/build/cnpg

build() { GOBIN=$context compile install "$MODULE/cmd/manager@v$VERSION"; }
image_of() {
  image -q --target "$1" -t "$2" --build-arg DEBIAN="$(from "$DEBIAN")" --build-arg ARCHITECTURE="$(go env GOARCH)" \
    -f "$HERE/cloudnative-pg/Containerfile" "$context" >/dev/null
}
[ -x "$context/manager" ] || timed 'build CloudNativePG' build
has_image "$OPERATOR" || image_of operator "$OPERATOR"
has_image "$POSTGRESQL" || image_of postgresql "$POSTGRESQL"
has_image "$MADE/redis:7" || image_of redis "$MADE/redis:7"
for name in "$OPERATOR" "$POSTGRESQL" "$MADE/redis:7"; do load "$name" eu-west eu-north; done

release=$(cd "$context" && go mod download -json "$MODULE@v$VERSION" | jq -r .Dir)/releases/cnpg-$VERSION.yaml
for region in eu-west eu-north; do
  sed "s#ghcr.io/cloudnative-pg/cloudnative-pg:$VERSION#$OPERATOR#; s/imagePullPolicy: Always/imagePullPolicy: IfNotPresent/" "$release" |
    k "$region" apply --server-side -f - >/dev/null
done
"$HERE/load-balancers/up.sh"
for region in eu-west eu-north; do k "$region" -n cnpg-system rollout status deployment --timeout=300s; done
