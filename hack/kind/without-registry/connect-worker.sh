#!/bin/bash
# connect-worker.sh CLUSTER: gives its second node what a network plugin and the runtime's DNS would. Run it while
# kind creates the cluster, and after the nodes have restarted.
. "$(dirname "$0")/../lib.sh"
first=$1-control-plane worker=$1-worker

for _ in {1..120}; do "$RUNTIME" exec "$first" test -s /etc/kubernetes/admin.conf 2>/dev/null && break; sleep 2; done
# For kube-proxy.
"$RUNTIME" exec "$first" cat /etc/kubernetes/admin.conf | "$RUNTIME" exec -i "$worker" sh -ec "
  cat >/etc/kubernetes/admin.conf
  sed -i s/10.244.0.0/10.244.1.0/ /etc/cni/net.d/10-bridge.conflist
  echo '$(node_address "$first") $first' >>/etc/hosts"
# tunnel NODE NUMBER PEER: routes to the peer's Pods. They keep their source addresses, which NetworkPolicies need.
tunnel() {
  "$RUNTIME" exec "$1" sh -ec "
    ip link add name pods up type vxlan id 1 remote $(node_address "$3") dstport 4789
    ip address add 10.244.255.$((1 + $2))/30 dev pods
    ip route add 10.244.$((1 - $2)).0/24 via 10.244.255.$((2 - $2))
    iptables -w -t nat -I POSTROUTING -s 10.244.0.0/16 -o pods -j RETURN"
}
tunnel "$first" 0 "$worker"
tunnel "$worker" 1 "$first"
