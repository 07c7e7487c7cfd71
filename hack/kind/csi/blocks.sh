#!/bin/bash
# Adds the StorageClass csi-lab-block and changed block tracking to regions that have REGIONS_STORAGE=blocks.
. "$(dirname "$0")/../lib.sh"
host=csi-lab-tracking.kube-system.svc.cluster.local

for cluster in eu-west eu-north; do
  pool=$LAB/storage/$cluster
  mountpoint -q "$pool" || { echo "$cluster was created without REGIONS_STORAGE=blocks: run hack/kind/down.sh first" >&2; exit 1; }
  [ -f "$pool/tls.crt" ] || openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=tracking \
    -addext "subjectAltName=DNS:$host" -keyout "$pool/tls.key" -out "$pool/tls.crt"
  k "$cluster" apply -f "$HERE/csi/blocks.yaml" >/dev/null
  k "$cluster" -n kube-system rollout status deployment/csi-lab-tracking --timeout=120s
  k "$cluster" apply -f - <<YAML
apiVersion: cbt.storage.k8s.io/v1beta1
kind: SnapshotMetadataService
metadata: { name: csi.lab.antipode.dev }
spec: { address: "$host:50051", audience: csi-lab-tracking, caCert: $(base64 -w0 "$pool/tls.crt") }
YAML
done
