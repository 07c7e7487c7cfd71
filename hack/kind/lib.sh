# Sourced by every script here. Where things go, and the few helpers that all of them need.
#   ANTIPODE_KIND          folder of all that is made (programs, storage, kubeconfigs)
#   ANTIPODE_KIND_RUNTIME  docker or podman; where it is not set, docker if that answers
set -euo pipefail
HERE=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
LAB=${ANTIPODE_KIND:-${XDG_CACHE_HOME:-$HOME/.cache}/antipode/kind}
ANTIPODE=$(cd "$HERE/../.." && pwd)
mkdir -p "$LAB"/{bin,log,kubeconfig}
# The stand-in for docker is for the quick start alone.
PATH=$LAB/bin:${PATH//"$HERE/bin:"/}

RUNTIME=${ANTIPODE_KIND_RUNTIME:-$(docker info >/dev/null 2>&1 && echo docker || echo podman)}
export KIND_EXPERIMENTAL_PROVIDER=$RUNTIME
# One network for the three nodes. The names of the clusters are those of the README's regions.
KIND=0.33.0
LOCAL_PATH=v0.0.37
NETWORK=kind
CLUSTERS=(eu-west eu-north objective)

has_image() { "$RUNTIME" image inspect "$1" >/dev/null 2>&1; }
# from IMAGE: what without-registry/make.sh has made in its place, where that has run
MADE=localhost/antipode-kind
from() { if has_image "$MADE/${1##*/}"; then echo "$MADE/${1##*/}"; else echo "$1"; fi; }
MADE_NODE=$MADE/node:1.35.4
NODE_BASE=docker.io/library/node:24-bookworm-slim
DEBIAN=docker.io/library/debian:12
# Builds fetch packages, as this machine does.
image() {
  local pull=(); [ "$RUNTIME" = docker ] || pull=(--pull=missing)
  nice -n 10 "$RUNTIME" build --network=host "${pull[@]}" "$@"
}

# lab_program NAME: one of the programs that the lab of processes has, too
lab_program() {
  local version path
  read -r _ version path < <(cd "$ANTIPODE" && npx tsx hack/lab/program.ts "$1")
  # A second run finds the link itself on PATH.
  [ "$path" -ef "$LAB/bin/$1" ] || ln -sf "$path" "$LAB/bin/$1"
}

say() { printf '== %s  %s\n' "$(date +%T)" "$*"; }
# k CLUSTER ARGUMENTS...: kubectl in that cluster
k() { local cluster=$1; shift; kubectl --kubeconfig="$LAB/kubeconfig/$cluster" "$@"; }
# address CLUSTER: where the other clusters reach its node
address() { "$RUNTIME" inspect -f "{{.NetworkSettings.Networks.$NETWORK.IPAddress}}" "$1-control-plane"; }
# load IMAGE CLUSTER...: into the nodes of those that do not have it
load() {
  local archive image=$1 cluster; shift
  archive=$(mktemp -u "$LAB/image.XXXX.tar")
  for cluster; do
    "$RUNTIME" exec "$cluster-control-plane" ctr --namespace k8s.io images list -q | grep -x "$image" >/dev/null && continue
    [ -f "$archive" ] || "$RUNTIME" save -o "$archive" "$image"
    kind load image-archive "$archive" --name "$cluster"
  done
  rm -f "$archive"
}
# timed NAME COMMAND...: writes how long it took to log/times
timed() {
  local name=$1 began took; shift; began=$(date +%s%3N)
  "$@"
  took=$(($(date +%s%3N) - began))
  printf '%s\t%d.%01d s\n' "$name" $((took / 1000)) $((took % 1000 / 100)) | tee -a "$LAB/log/times"
}
# Root that may not raise its limits (no CAP_SYS_RESOURCE), as in some sandboxes: podman has to be told.
if [ "$RUNTIME" = podman ] && [ "$(id -u)" = 0 ] && ! (($(awk '/^CapEff/ { print "0x" $2 }' /proc/self/status) >> 24 & 1)); then
  export CONTAINERS_CONF=$LAB/containers.conf
  limit=$(ulimit -Hn); [ "$limit" = unlimited ] && limit=65536
  cat >"$CONTAINERS_CONF" <<CONF
[containers]
default_ulimits = ["nofile=$limit:$limit", "nproc=1000:1000"]
[engine]
runtime = "runc"
CONF
fi
