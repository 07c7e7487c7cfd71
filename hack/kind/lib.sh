# Paths and helper functions, sourced by every script in this folder.
#   ANTIPODE_KIND          directory for generated files (programs, storage, kubeconfigs)
#   ANTIPODE_KIND_RUNTIME  docker or podman; defaults to docker if its daemon responds
set -euo pipefail
HERE=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
LAB=${ANTIPODE_KIND:-${XDG_CACHE_HOME:-$HOME/.cache}/antipode/kind}
ANTIPODE=$(cd "$HERE/../.." && pwd)
mkdir -p "$LAB"/{bin,build,log,kubeconfig}
# Remove the docker wrapper from PATH. It is only for the quick start.
PATH=$LAB/bin:${PATH//"$HERE/bin:"/}

RUNTIME=${ANTIPODE_KIND_RUNTIME:-$(docker info >/dev/null 2>&1 && echo docker || echo podman)}
export KIND_EXPERIMENTAL_PROVIDER=$RUNTIME
# All nodes share one network. The cluster names match the regions in the README.
KIND=0.33.0
LOCAL_PATH=v0.0.37
ATTACHER=v4.12.0
NETWORK=kind
CLUSTERS=(eu-west eu-north objective)

has_image() { "$RUNTIME" image inspect "$1" >/dev/null 2>&1; }
# prebuilt NAME: prints the folder with the programs of one of the lab's pinned conda-forge packages
prebuilt() { local folder; folder=$("$ANTIPODE/hack/lab/prebuilt/fetch.sh" "$1") && echo "$folder/bin"; }
prebuilt_version() { sed -E 's/.*-([0-9.]+)-[^-]+$/\1/' "$ANTIPODE/hack/lab/prebuilt/$1.sha256"; }
MADE=localhost/antipode-kind
MADE_NODE=$MADE/node:$(prebuilt_version kubernetes-node)
RESTIC=$(sed -n 's/^ARG RESTIC_IMAGE=.*://p' "$ANTIPODE/Dockerfile")
# from IMAGE [REPLACEMENT]: prints the replacement built by without-registry/make.sh if it exists, otherwise IMAGE
from() { local made=${2:-$MADE/${1##*/}}; if has_image "$made"; then echo "$made"; else echo "$1"; fi; }
NODE_BASE=docker.io/library/node:26-trixie-slim
DEBIAN=docker.io/library/debian:12
# Builds use the host network to fetch packages.
image() {
  local pull=(); [ "$RUNTIME" = docker ] || pull=(--pull=missing)
  nice -n 10 "$RUNTIME" build --network=host "${pull[@]}" "$@"
}

# compile build|install ARGUMENTS...: runs Go with the flags of the lab's builds, so that they share Go's build cache
compile() {
  local verb=$1 flags=all=-dwarf=false; shift
  if [ "${ANTIPODE_LAB_PREBUILT:-}" = 1 ]; then flags+=' -N -l'; fi
  CGO_ENABLED=0 GOGC=${GOGC:-400} nice -n 10 go "$verb" -trimpath -gcflags="$flags" -ldflags '-s -w' "$@"
}
# compile_with_lab OUTPUT PACKAGE [ARGUMENTS of go mod edit...]: builds in a copy of the lab's module `tools`, whose
# Kubernetes libraries are compiled already. A PACKAGE that ends with .go is a file.
compile_with_lab() {
  local output=$1 package=$2 here; shift 2
  here=$(mktemp -d "$LAB/module.XXXX")
  cp "$ANTIPODE"/hack/lab/binaries/tools/go.{mod,sum} "$here"
  (cd "$here" && go mod edit -fmt "$@" && compile build -mod=mod -o "$output" "$package")
  rm -r "$here"
}

# lab_program NAME: links one of the lab's programs into $LAB/bin, building it if necessary
lab_program() {
  local version path
  read -r _ version path < <(cd "$ANTIPODE" && node hack/lab/program.ts "$1")
  # A second run finds the link itself on PATH.
  [ "$path" -ef "$LAB/bin/$1" ] || ln -sf "$path" "$LAB/bin/$1"
}

say() { printf '== %s  %s\n' "$(date +%T)" "$*"; }
# k CLUSTER ARGUMENTS...: runs kubectl against the cluster
k() { local cluster=$1; shift; kubectl --kubeconfig="$LAB/kubeconfig/$cluster" "$@"; }
# is_strict CLUSTER: whether it was created with REGIONS_STRICT=true, and so has a second node
is_strict() { grep -qs 'role: worker' "$LAB/$1.yaml"; }
# attaches CLUSTER: whether its CSI driver attaches volumes
attaches() { [ "$(k "$1" get csidriver csi.lab.antipode.dev --ignore-not-found -o 'jsonpath={.spec.attachRequired}')" = true ]; }
nodes() { echo "$1-control-plane"; if is_strict "$1"; then echo "$1-worker"; fi; }
node_address() { "$RUNTIME" inspect -f "{{.NetworkSettings.Networks.$NETWORK.IPAddress}}" "$1"; }
# address CLUSTER: prints the address at which the other clusters reach it
address() { node_address "$1-control-plane"; }
connect_worker() { if is_strict "$1" && has_image "$MADE_NODE"; then "$HERE/without-registry/connect-worker.sh" "$1"; fi; }
# unlock_devices CLUSTER: the kubelet locks each block volume with a loop device, which would outlive its node
unlock_devices() {
  mountpoint -q "$LAB/storage/$1" && [ "$("$RUNTIME" inspect -f '{{.State.Running}}' "$1-control-plane")" = true ] || return 0
  local node
  for node in $(nodes "$1"); do
    "$RUNTIME" exec "$node" sh -c \
      'for file in /var/lib/kubelet/plugins/kubernetes.io/csi/volumeDevices/*/dev/*; do losetup -nO NAME -j "$file"; done | xargs -r losetup -d'
  done
}
# load IMAGE CLUSTER...: loads the image into each cluster that lacks it
load() {
  local archive image=$1 cluster job jobs=() failed=0; shift
  archive=$(mktemp -u "$LAB/image.XXXX.tar")
  for cluster; do
    "$RUNTIME" exec "$cluster-control-plane" ctr --namespace k8s.io images list -q | grep -x "$image" >/dev/null && continue
    [ -f "$archive" ] || "$RUNTIME" save -o "$archive" "$image"
    kind load image-archive "$archive" --name "$cluster" &
    jobs+=($!)
  done
  for job in "${jobs[@]}"; do wait "$job" || failed=1; done
  rm -f "$archive"
  return $failed
}
# timed NAME COMMAND...: runs the command and appends its duration to log/times
timed() {
  local name=$1 began took; shift; began=$(date +%s%3N)
  "$@"
  took=$(($(date +%s%3N) - began))
  printf '%s\t%d.%01d s\n' "$name" $((took / 1000)) $((took % 1000 / 100)) | tee -a "$LAB/log/times"
}
# In some sandboxes root cannot raise its limits (no CAP_SYS_RESOURCE), so podman needs explicit ones.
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
