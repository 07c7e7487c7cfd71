#!/bin/bash
# Shares the CPUs more evenly, for a test that keeps them busy. Real clusters do not compete with each other for them.
. "$(dirname "$0")/lib.sh"

# With an equal share, the operator loses its lease while the regions are busy.
"$RUNTIME" update --cpu-shares 4096 objective-control-plane >/dev/null
for cluster in "${CLUSTERS[@]}"; do
  "$RUNTIME" exec -i "$cluster-control-plane" sh -ec 'cat >/etc/systemd/system/share-cpu.service; systemctl -q enable --now share-cpu' <"$HERE/share-cpu.service"
done
