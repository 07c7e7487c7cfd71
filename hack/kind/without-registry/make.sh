#!/bin/bash
# Builds the images that the other scripts would pull, from Debian packages and Go modules. Run it as root on
# Debian 12 with podman.
for step in programs base-images node-image; do "$(dirname "$0")/$step.sh" || exit; done
