#!/bin/bash
# After up.sh: adds the Barman Cloud plugin, and the images for a Pooler and a major upgrade. Needs micromamba.
. "$(dirname "$0")/images.sh"

for name in "$BARMAN" "$PGBOUNCER" "$NEXT_POSTGRESQL"; do make_image "$name"; load "$name" eu-west eu-north; done
# One self-signed certificate replaces those of cert-manager, whose resources end the manifest.
[ -f "$context/tls.crt" ] || openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 -subj /CN=barman-cloud \
  -addext subjectAltName=DNS:barman-cloud -keyout "$context/tls.key" -out "$context/tls.crt"
for region in eu-west eu-north; do
  for side in client server; do
    k "$region" -n cnpg-system create secret tls "barman-cloud-$side-tls" --cert "$context/tls.crt" --key "$context/tls.key" \
      --dry-run=client -o yaml | k "$region" apply -f - >/dev/null
  done
  sed "/^apiVersion: cert-manager.io/,\$d; s#image: ghcr.io/.*#image: $BARMAN#; /--leader-elect/d; /--log-level=debug/d
    /SIDECAR_IMAGE: |/,+2c\\  SIDECAR_IMAGE: $(printf %s "$BARMAN" | base64 -w0)" "$(source_of plugin-barman-cloud)/manifest.yaml" |
    k "$region" apply --server-side -f - >/dev/null
done
for region in eu-west eu-north; do k "$region" -n cnpg-system rollout status deployment/barman-cloud --timeout=300s; done
