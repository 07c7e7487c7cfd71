#!/bin/bash
# fetch.sh NAME: downloads the conda-forge packages in NAME.sha256, verifies and unpacks them, and prints their folder.
# It is a shell script because it also provides Node.js. The result is cached.
# Exits with 3 if the packages are not available here, and with 1 if one is damaged.
set -euo pipefail
list=$(dirname "$0")/$1.sha256
channel=${ANTIPODE_CONDA_FORGE:-https://conda.anaconda.org/conda-forge}
unavailable() { echo "$1" >&2; exit 3; }

[ "$(uname -sm)" = 'Linux x86_64' ] || unavailable 'Prebuilt programs are pinned only for Linux on x86-64.'
cache=${XDG_CACHE_HOME:-$HOME/.cache}/antipode/prebuilt
folder=$cache/$1-$(sha256sum <"$list" | cut -c1-12)
if [ ! -d "$folder" ]; then
  for tool in curl unzip zstd; do command -v $tool >/dev/null || unavailable "Unpacking prebuilt programs needs $tool."; done
  mkdir -p "$cache"
  draft=$(mktemp -d "$cache/draft.XXXXXX")
  trap 'rm -rf "$draft"' EXIT
  mkdir "$draft/root"
  while read -r digest file; do
    archive=$draft/$file
    curl --fail --silent --show-error --location --connect-timeout 20 --speed-time 60 --output "$archive" "$channel/linux-64/$file" ||
      unavailable "Cannot download $file from $channel."
    sha256sum --check --status <<<"$digest  $archive" || { echo "$file from $channel does not have the checksum in $list." >&2; exit 1; }
    unzip -p "$archive" 'pkg-*.tar.zst' | zstd -dc | tar -xC "$draft/root"
  done <"$list"
  # Another process may have finished first.
  mv -T "$draft/root" "$folder" 2>/dev/null || [ -d "$folder" ]
fi
echo "$folder"
