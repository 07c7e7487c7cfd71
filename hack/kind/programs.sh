#!/bin/bash
# Builds kind and Helm with Go (>= 1.26) if they are not installed.
. "$(dirname "$0")/lib.sh"
install_kind() { GOBIN=$LAB/bin compile install "sigs.k8s.io/kind@v$KIND"; }
command -v kind >/dev/null || timed 'build kind' install_kind
command -v helm >/dev/null || timed 'build helm' lab_program helm
