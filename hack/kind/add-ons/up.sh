#!/bin/bash
# up.sh REGION...: installs Argo CD, cert-manager, external-secrets, Traefik and CloudNativePG in these regions.
# Both regions get the images and load balancers. The objective cluster gets a Git server and a secret manager.
# The store takes the shop's node port, unless STORE_PORT names another.
. "$(dirname "$0")/images.sh"

for name in "$CERT_MANAGER" "$EXTERNAL_SECRETS" "$TRAEFIK" "$ARGO_CD"; do make_add_on "$name"; load "$name" eu-west eu-north; done
load "$ARGO_CD" objective
"$HERE/cloudnative-pg/up.sh" "$@"

with_addresses() { sed "s/OBJECTIVE_ADDRESS/$(address objective)/" "$HERE/add-ons/$1"; }
# chart REGION IMAGE SOURCE ARGUMENTS...: installs the chart in the source, whose optional subcharts need a registry
chart() {
  local region=$1 image=$2 source=$3 copy=$LAB/build/chart; shift 3
  local name=${image##*/}; name=${name%:*}
  rm -rf "$copy"; cp -r --no-preserve=mode "$source/deploy/charts/$name" "$copy"
  sed -i '/^dependencies:/,$d' "$copy/Chart.yaml"
  helm --kubeconfig "$LAB/kubeconfig/$region" upgrade --install "$name" "$copy" -n "$name" --create-namespace "$@" >/dev/null
}
install_in() {
  chart "$1" "$CERT_MANAGER" "$(cert_manager_source)" --set crds.enabled=true,startupapicheck.enabled=false \
    --set={,webhook.,cainjector.}image.{repository="${CERT_MANAGER%:*}",tag="${CERT_MANAGER##*:}"} \
    --set 'webhook.extraArgs={--part=webhook},cainjector.extraArgs={--part=cainjector}'
  k "$1" apply --server-side -f "$(external_secrets_source)/deploy/crds/bundle.yaml"
  chart "$1" "$EXTERNAL_SECRETS" "$(external_secrets_source)" \
    --set={,webhook.,certController.}image.{repository="${EXTERNAL_SECRETS%:*}",tag="${EXTERNAL_SECRETS##*:}"}
  k "$1" apply -f "$HERE/add-ons/traefik.yaml"
  k "$1" create namespace argocd --dry-run=client -o yaml | k "$1" apply -f -
  sed -E "s#^( *)image: .*/redis:.*#\1image: $ARGO_CD\n\1command: [redis-server]#; s#quay.io/argoproj/argocd:.*#$ARGO_CD#
    s/imagePullPolicy: Always/imagePullPolicy: IfNotPresent/" "$(argo_cd_source)/manifests/core-install.yaml" |
    k "$1" -n argocd apply --server-side -f -
}
# The webhooks answer only once their CAs have been injected.
configure() {
  local namespace deadline=$((SECONDS + 900))
  for namespace in cert-manager external-secrets traefik argocd; do k "$1" -n $namespace rollout status deployment --timeout=10m; done
  until with_addresses platform.yaml | k "$1" apply -f -; do ((SECONDS < deadline)); sleep 3; done
  k "$1" wait --for=condition=Ready --timeout=5m clusterissuer/company clustersecretstore/company
}

k objective apply -f "$HERE/add-ons/outside.yaml" >/dev/null
sed "s/30080/${STORE_PORT:-30080}/" "$HERE/add-ons/store.yaml" |
  k objective -n outside create configmap manifests --from-file=store.yaml=/dev/stdin --dry-run=client -o yaml | k objective apply -f - >/dev/null
for region; do install_in "$region" >/dev/null; done
k objective -n outside rollout status deployment --timeout=5m
for region; do configure "$region"; done
with_addresses application.yaml | k eu-west apply -f -
