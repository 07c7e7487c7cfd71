#!/bin/bash
# Runs an S3 server with the bucket `points` in a cluster, by default the objective cluster.
. "$(dirname "$0")/lib.sh"
IMAGE=localhost/antipode-kind/s3:1

build() {
  local context; context=$(mktemp -d "$LAB/s3.XXXX")
  lab_program versitygw
  cp -L "$LAB/bin/versitygw" "$context"
  image -q -t "$IMAGE" -f - "$context" <<<$'FROM scratch\nCOPY versitygw /'
  rm -r "$context"
}
timed 'image of the S3 server' build
cluster=${1:-objective}
load "$IMAGE" "$cluster"
k "$cluster" apply -f "$HERE/s3.yaml" >/dev/null
k "$cluster" -n s3 rollout status deployment/s3 --timeout=120s
