# The images of CloudNativePG and its companions. Sourced by the scripts in this folder.
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"
VERSION=1.30.0
OPERATOR=$MADE/cloudnative-pg:$VERSION
POSTGRESQL=$MADE/postgresql:15
NEXT_POSTGRESQL=$MADE/postgresql:16
REDIS=$MADE/redis:7
BARMAN=$MADE/plugin-barman-cloud:0.15.0
PGBOUNCER=$MADE/pgbouncer:1
context=$LAB/build/cnpg
mkdir -p "$context"

source_of() { go -C "$HERE/cloudnative-pg" mod download -json "github.com/cloudnative-pg/$1" | jq -r .Dir; }
manager_of() { [ -x "$context/$1" ] || (cd "$HERE/cloudnative-pg" && compile build -o "$context/$1" "github.com/cloudnative-pg/$1/cmd/manager"); }
# make_image IMAGE: builds the stage NAME-TAG of the Containerfile, unless the image exists
make_image() {
  local name=${1##*/}
  has_image "$1" && return
  case $1 in
    "$OPERATOR" | "$BARMAN") timed "build $name" manager_of "${name%:*}" ;;
    "$NEXT_POSTGRESQL") micromamba create -q -y -p "$context/postgresql-16" --relocate-prefix /opt/postgresql -c conda-forge postgresql=16 ;;
  esac
  image -q --target "${name/:/-}" -t "$1" --build-arg DEBIAN="$(from "$DEBIAN")" --build-arg ARCHITECTURE="$(go env GOARCH)" \
    -f "$HERE/cloudnative-pg/Containerfile" "$context" >/dev/null
}
