#!/bin/bash
# Serves the DNS zone dr.test on port 5353 of the objective cluster's node, and runs external-dns for it.
. "$(dirname "$0")/lib.sh"
external_dns=$(from registry.k8s.io/external-dns/external-dns:v0.24.0)
if has_image "$external_dns"; then timed 'load images: external-dns' load "$external_dns" objective; fi
image_of() { k objective -n kube-system get pods -l "$1" -o jsonpath='{.items[0].spec.containers[0].image}'; }
sed -e "s#ETCD\$#$(image_of component=etcd)#" -e "s#COREDNS\$#$(image_of k8s-app=kube-dns)#" -e "s#EXTERNAL_DNS\$#$external_dns#" \
  "$HERE/dns.yaml" | k objective apply -f - >/dev/null
timed 'DNS zone' k objective -n dns rollout status deployment/zone --timeout=180s
