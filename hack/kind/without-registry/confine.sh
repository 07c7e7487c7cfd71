# Sourced by ../clusters.sh and ../down.sh if the node image was built locally. On a machine without registry
# access, it stops workloads from reaching anything outside the clusters.
SUBNET=10.89.77.0/24
RANGES=("$SUBNET" 10.244.0.0/16 10.96.0.0/16)
NOT_OUT=(FORWARD -s "$SUBNET" ! -d "$SUBNET" -j DROP)

# When the network is removed, a client that is still running would follow the default route. These routes reject
# its packets instead, so they must outlive the clusters.
confine_routes() {
  for range in "${RANGES[@]}"; do ip route replace unreachable "$range" metric 4000; done
}
confine() {
  confine_routes
  local options=(--subnet "$SUBNET" --gateway "${SUBNET%.*}.1")
  if [ "$RUNTIME" = podman ]; then
    options+=(--disable-dns)
    # Nodes must not use the host's DNS server.
    sed '/\[containers\]/a dns_servers = ["127.0.0.1"]' "$CONTAINERS_CONF" >"$LAB/nodes.conf"
    export CONTAINERS_CONF=$LAB/nodes.conf
  fi
  "$RUNTIME" network inspect "$NETWORK" >/dev/null 2>&1 || "$RUNTIME" network create "${options[@]}" "$NETWORK" >/dev/null
  # Not in the table `filter`, where the runtime's own rules come first and accept.
  iptables -t mangle -C "${NOT_OUT[@]}" 2>/dev/null || iptables -t mangle -A "${NOT_OUT[@]}"
}
# confine_names CLUSTER: restricts the cluster's DNS to cluster names, with no upstream forwarding
confine_names() {
  k "$1" -n kube-system replace -f "$HERE/without-registry/node/coredns.yaml" >/dev/null
  k "$1" -n kube-system rollout restart deployment/coredns >/dev/null
}
remove_network() {
  echo "${RANGES[*]} stay unreachable until the next reboot. To undo that: ip route del unreachable RANGE metric 4000"
  if "$RUNTIME" network inspect "$NETWORK" >/dev/null 2>&1 && ! "$RUNTIME" network rm "$NETWORK" >/dev/null; then
    echo "The network $NETWORK could not be removed, so its firewall rule stays." >&2
    return
  fi
  if iptables -t mangle -C "${NOT_OUT[@]}" 2>/dev/null; then iptables -t mangle -D "${NOT_OUT[@]}"; fi
  # podman enabled IP forwarding. Disable it unless Docker or a running container still needs it.
  [ -n "$("$RUNTIME" ps -q)" ] || [ -e /sys/class/net/docker0 ] || sysctl -qw net.ipv4.ip_forward=0
}
