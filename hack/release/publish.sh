#!/bin/bash
# `make publish`: pushes the chart in dist/release, and signs the image, the chart and the checksums. It contacts only
# the registries: the signatures go to no transparency log. After a failure, run it again.
set -euo pipefail
fail() { echo "$*" >&2; exit 1; }
release=$(dirname "$0")/../../dist/release
version=$1

[ -n "${IMAGE:-}" ] || fail 'IMAGE is not set: pass the same image repository as to make release'
[[ ${DIGEST:-} =~ ^sha256:[0-9a-f]{64}$ ]] || fail "DIGEST=${DIGEST:-} is not valid: pass the sha256:... that pushing the image printed"
[[ ${CHARTS:-} =~ ^oci://[^@[:space:]]*[^/]$ ]] || fail "CHARTS=${CHARTS:-} is not valid: write oci://registry.example.com/charts"
[ -n "${COSIGN_KEY:-}" ] || fail 'COSIGN_KEY is not set: pass the private key from cosign generate-key-pair, as a file or env://VARIABLE'
chart=${CHARTS#oci://}/antipode
[ "$chart" != "$IMAGE" ] || fail "CHARTS=$CHARTS would replace the image, which has the same name and tag: append /charts"
for program in cosign helm; do command -v "$program" >/dev/null || fail "$program is not on your PATH: install it"; done
grep -qsF "image: \"$IMAGE:$version\"" "$release/install.yaml" ||
  fail "dist/release is not built for $IMAGE:$version: run make release IMAGE=$IMAGE"
(cd "$release" && sha256sum --check --quiet SHA256SUMS) || fail 'dist/release has changed since it was built: run make release again'

key=$(cosign public-key --key "$COSIGN_KEY")
echo "$key" >"$release/cosign.pub"
signing=(--key "$COSIGN_KEY" --use-signing-config=false --tlog-upload=false --yes)
verifying=(--key "$release/cosign.pub" --insecure-ignore-tlog)
# sign REPOSITORY DIGEST: signs the digest, because a tag can move, and verifies the tag as a user would
sign() {
  cosign sign "${signing[@]}" "$1@$2"
  cosign verify "${verifying[@]}" "$1:$version" >/dev/null || fail "$1:$version does not verify: check that it has the digest $2"
}

sign "$IMAGE" "$DIGEST"
# Helm 3 prints the digest to stderr.
pushed=$(helm push "$release/antipode-$version.tgz" "$CHARTS" 2>&1) || fail "$pushed"
chart_digest=$(sed -n 's/^Digest: //p' <<<"$pushed")
sign "$chart" "$chart_digest"
cosign sign-blob "${signing[@]}" --bundle "$release/SHA256SUMS.sigstore.json" "$release/SHA256SUMS" >/dev/null
cosign verify-blob "${verifying[@]}" --bundle "$release/SHA256SUMS.sigstore.json" "$release/SHA256SUMS"
printf 'Signed %s\n' "$IMAGE:$version@$DIGEST" "$chart:$version@$chart_digest" dist/release/SHA256SUMS
