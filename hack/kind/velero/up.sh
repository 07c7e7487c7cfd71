#!/bin/bash
# If Velero's images cannot be pulled, builds the ones that `velero install` needs from the lab's programs and
# loads them into the clusters created by ../up.sh.
. "$(dirname "$0")/../lib.sh"

context=$(mktemp -d "$LAB/velero.XXXX")
mkdir "$context/tmp"
declare -A version
while read -r name number path; do
  version[$name]=$number
  cp "$path" "$context"
done < <(cd "$ANTIPODE" && node hack/lab/program.ts velero velero-plugin-for-aws)
cp "$context/velero" "$LAB/bin"
(cd "$ANTIPODE/hack/lab/binaries/velero" && compile build -o "$context/cp-plugin" \
  github.com/velero-io/velero-plugin-for-aws/hack/cp-plugin)

# provide TARGET IMAGE CLUSTER...: builds the image and loads it into the clusters
provide() {
  local target=$1 image=$2; shift 2
  image -q --target "$target" -t "$image" -f "$HERE/velero/Containerfile" "$context" >/dev/null
  load "$image" "$@"
}
timed 'image of Velero' provide velero "docker.io/velero/velero:v${version[velero]}" eu-west eu-north
timed 'image of its plugin' provide plugin \
  "docker.io/velero/velero-plugin-for-aws:v${version[velero-plugin-for-aws]}" eu-west eu-north
rm -r "$context"
