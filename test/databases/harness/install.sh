#!/bin/bash
# Downloads the database servers into a cache folder, and prints that folder. The tests' containers mount it at /opt.
# Nothing is installed on the host, compiled or started. Needs Debian 12, micromamba and npm.
set -euo pipefail
cache=${XDG_CACHE_HOME:-$HOME/.cache}/antipode/databases
mkdir -p "$cache"
exec 9>"$cache/lock"
flock 9

need() { command -v "$1" >/dev/null || { echo "The database tests need $1. See test/databases/README.md." >&2; exit 1; }; }

# provide NAME INSTALLER PACKAGE...: fills the folder NAME, unless it already has these packages
provide() {
  name=$1 folder=$cache/$1; shift
  [ "$(cat "$folder/.installed" 2>/dev/null)" != "$*" ] || return 0
  echo "Downloading $name" >&2
  rm -rf "$folder"
  "$@" >&2
  echo "$*" >"$folder/.installed"
}

conda() {
  need micromamba
  micromamba create -q -y --no-pyc -p "$folder" --relocate-prefix "/opt/$name" --override-channels -c conda-forge "$@"
}

# Debian removes superseded builds, so only the release series can be pinned.
debian() (
  need apt-get
  mkdir "$folder" && cd "$folder"
  apt-get download -qq "$@"
  for package in *.deb; do dpkg-deb -x "$package" . && rm "$package"; done
  mkdir applets
  for applet in $(bin/busybox --list); do ln -s ../bin/busybox "applets/$applet"; done
)

node_package() {
  conda "$1"
  npm install --global --prefix "$folder" --ignore-scripts --no-audit --no-fund --loglevel error "$2"
}

python_packages() {
  conda "$1" pip
  "$folder/bin/python" -m pip install -q --prefer-binary "${@:2}"
  sed -i "1s|.*|#!/opt/$name/bin/python|" "$folder"/bin/patroni*
}

provide debian debian mariadb-{server,server-core,client,client-core,backup}'=1:10.11.*' 'galera-4=26.4.*' 'busybox=1:1.35.*' \
  libmariadb3 libaio1 liburing2 libnuma1 libpmem1 libndctl6 libdaxctl1 libwrap0 libpopt0 rsync socat lsof
provide postgresql conda postgresql=18.6 sqlite=3
provide postgresql12 conda postgresql=12
provide valkey conda valkey-server=9.1.0
provide mysql conda mysql-{server,client}=9.6.0
provide mongodb conda mongodb=8.0.23
provide etcd conda etcd=3.4.16
provide vault conda vault=2.0.1
provide rabbitmq conda rabbitmq-server=4.2.5
provide mongosh node_package nodejs=26 mongosh@2.14.4
provide python python_packages python=3.15 'patroni[etcd3]==4.1.6' psycopg2-binary==2.9.13 pymysql==1.2.4 pymongo==4.21.0 redis==8.2.1 pika==1.5.2
echo "$cache"
