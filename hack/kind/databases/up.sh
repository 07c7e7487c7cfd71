#!/bin/bash
# Builds the image with the database servers, and loads it into the clusters. MongoDB comes from conda-forge, in the last
# release that includes a shell, so this needs micromamba. Patroni comes from PyPI, so it also needs pip.
# `up.sh sql` builds an image with only PostgreSQL and MariaDB instead, and needs neither.
. "$(dirname "$0")/../lib.sh"
target=${1:-applications}
IMAGE=$MADE/$target:2

if ! has_image "$IMAGE"; then
  context=$(mktemp -d "$LAB/databases.XXXX")
  trap 'rm -rf "$context"' EXIT
  if [ "$target" = applications ]; then
    micromamba create -q -y -p "$context/mongodb" -c conda-forge 'mongodb<6'
    rm -rf "$context"/mongodb/{include,share,bin/mongos,lib/*.a}
    python3 -m pip install -q --no-deps --no-compile --target "$context/patroni" patroni==4.1.6
  fi
  image -q -t "$IMAGE" --target "$target" --build-arg DEBIAN="$(from "$DEBIAN")" -f "$HERE/databases/Containerfile" "$context"
fi
load "$IMAGE" "${CLUSTERS[@]}"
