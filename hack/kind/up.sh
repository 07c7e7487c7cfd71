#!/bin/bash
# Creates the clusters and an unprotected application. Idempotent.
for step in programs clusters images regions s3; do "$(dirname "$0")/$step.sh" || exit; done
if [ "${REGIONS_STORAGE:-}" = blocks ]; then "$(dirname "$0")/csi/blocks.sh"; fi
