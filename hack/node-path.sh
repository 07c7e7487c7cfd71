#!/bin/bash
# Prints a PATH with a supported Node.js, which it downloads if the installed one is missing or too old.
set -euo pipefail
version=$(node --version 2>/dev/null || echo v0)
major=${version%%.*}
if [ "${major#v}" -ge 26 ]; then
  echo "$PATH"
elif folder=$("$(dirname "$0")/lab/prebuilt/fetch.sh" node); then
  # bin also has the programs of Node's libraries, such as an openssl that would hide the system's.
  mkdir -p "$folder/path"
  for name in node npm npx; do [ -e "$folder/path/$name" ] || ln -sf "../bin/$name" "$folder/path/$name"; done
  echo "$folder/path:$PATH"
else
  echo 'Antipode needs Node.js 26 or later, and could not download it. Install it, or fix the problem above.' >&2
  exit 1
fi
