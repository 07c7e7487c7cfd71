#!/bin/bash
# Builds the image with the database servers, and loads it into the clusters. MongoDB comes from conda-forge, in the last
# release that includes a shell, so this needs micromamba.
. "$(dirname "$0")/../lib.sh"
IMAGE=$MADE/applications:1

if ! has_image "$IMAGE"; then
  context=$(mktemp -d "$LAB/databases.XXXX")
  trap 'rm -rf "$context"' EXIT
  micromamba create -q -y -p "$context/mongodb" -c conda-forge 'mongodb<6'
  rm -rf "$context"/mongodb/{include,share,bin/mongos,lib/*.a}
  image -q -t "$IMAGE" --build-arg DEBIAN="$(from "$DEBIAN")" -f "$HERE/databases/Containerfile" "$context"
fi
load "$IMAGE" "${CLUSTERS[@]}"
