#!/bin/bash
# Prints why kind clusters cannot be created on this machine, or nothing if they can.
. "$(dirname "$0")/lib.sh"
if ! "$RUNTIME" info >/dev/null 2>&1; then
  echo "neither Docker nor podman is available"
elif ! has_image "$(from "$DEBIAN")" && ! timeout 120 "$RUNTIME" pull -q "$DEBIAN" >/dev/null 2>&1; then
  echo "$RUNTIME cannot pull $DEBIAN"
fi
