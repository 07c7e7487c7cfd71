#!/bin/bash
# Builds the base images for Antipode's Dockerfile and the demo images.
. "$(dirname "$0")/../lib.sh"
context=$(mktemp -d "$LAB/base.XXXX")
trap 'rm -rf --one-file-system "$context"' EXIT
files=$HERE/without-registry/images

# Some builds of Node, such as conda-forge's, load libraries from ../lib. Both images that run Node need them.
node_program=$(command node -p process.execPath)
mkdir "$context/lib"
ldd "$node_program" | awk -v own="${node_program%/*}/../lib/" 'index($3, own) == 1 { print $3 }' |
  xargs -r cp -L -t "$context/lib"

# debian CODENAME NUMBER
debian() {
  local root=$context/debian
  debootstrap --variant=minbase --include=ca-certificates "$1" "$root" >"$LAB/log/debootstrap.log"
  rm -rf "$root"/var/cache/apt/archives/*.deb "$root"/var/lib/apt/lists/*
  # Copy the CAs that this machine trusts, including that of any package mirror.
  cp /etc/ssl/certs/ca-certificates.crt "$root/etc/ssl/certs/ca-certificates.crt"
  tar -C "$root" -c . | "$RUNTIME" import - "$MADE/debian:$2"
  rm -rf --one-file-system "$root"
}
node() {
  cp "$node_program" "$context/node"
  cp -rL "$(npm root -g)/npm" "$context/npm"
  image -q -t "$MADE/node:26-trixie-slim" -f "$files/node.Containerfile" "$context"
}
# The C and C++ libraries, certificates and time zones, and no shell.
distroless() { image -q -t "$MADE/cc-debian13" -f "$files/cc.Containerfile" "$context"; }
# program NAME TAG [FOLDER]: builds an image that contains only that program, by default in /.
program() {
  cp -L "$LAB/bin/$1" "$context"
  image -q -t "$MADE/$1:$2" -f - "$context" <<<"$(printf 'FROM scratch\nCOPY %s %s/\nENTRYPOINT ["%s/%s"]' "$1" "${3:-}" "${3:-}" "$1")"
}

has_image "$MADE/debian:12" || timed 'debian image' debian bookworm 12
has_image "$MADE/debian:13" || timed "debian image for Antipode's" debian trixie 13
has_image "$MADE/node:26-trixie-slim" || timed 'node base image' node
has_image "$MADE/cc-debian13" || timed 'image without a shell' distroless
program csi-provisioner v6.4.1
program csi-attacher "$ATTACHER"
program csi-snapshotter v8.7.1
program snapshot-controller v8.7.1
program external-dns v0.24.0
program restic "$RESTIC" /usr/bin
program rclone 1.76.1 /usr/local/bin
program local-path-provisioner "$LOCAL_PATH" /usr/bin
