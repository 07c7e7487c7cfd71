#!/bin/bash
# Changes the role of the PostgreSQL server on this host. Usage: host.sh SETTINGS exists|demote|promote|rebuild
#
# Restrict the replicator's key to it in ~postgres/.ssh/authorized_keys:
#   restrict,command="/usr/local/bin/host.sh /etc/antipode.env" ssh-ed25519 AAAA...
# The settings file:
#   PATH=/usr/lib/postgresql/15/bin:/usr/bin:/bin
#   PGDATA=/srv/postgresql/data                    # its parent must be writable, with room for a second copy
#   UPSTREAM='host=OTHER_HOST user=replication'    # with the password in ~postgres/.pgpass
set -euo pipefail
set -a
. "$1"
set +a
cd "$(dirname "$PGDATA")"

# Replace these two if systemd runs the server. It must not inherit the locks.
start() { pg_ctl start -s -l "$PGDATA.log" 8>&- 9>&-; }
stop() { if pg_ctl status >/dev/null 2>&1; then pg_ctl stop -s -m fast; fi; }

sql() { psql -XAtqw -v ON_ERROR_STOP=1 -v upstream="$UPSTREAM" -d postgres <<<"$1"; }
# Requests can overlap, so only one at a time may change the role.
lock() {
  exec 9>"$PGDATA.lock"
  flock 9
}

# The old data stays in place until the copy is complete, and is then kept beside it.
rebuild() {
  rm -rf "$PGDATA.new"
  pg_basebackup -w -d "$UPSTREAM" -D "$PGDATA.new" --checkpoint=fast --write-recovery-conf
  lock
  [ -e "$PGDATA.rebuild-wanted" ] || return 0
  stop
  [ ! -e "$PGDATA" ] || mv -T "$PGDATA" "$PGDATA.replaced-$(date -u +%Y%m%dT%H%M%S.%3NZ)"
  mv -T "$PGDATA.new" "$PGDATA"
  rm "$PGDATA.rebuild-wanted"
  start
}

case ${2:-${SSH_ORIGINAL_COMMAND:-}} in
  exists)
    if [ -e "$PGDATA/PG_VERSION" ]; then echo yes; else echo no; fi ;;
  demote)
    lock
    is_replica=$(sql 'SELECT pg_is_in_recovery()')
    [ "$is_replica" = f ] || exit 0
    # As a standby it refuses writes even after a reboot, and follows the new primary without a new copy.
    sql "ALTER SYSTEM SET primary_conninfo = :'upstream'"
    touch "$PGDATA/standby.signal"
    stop
    start ;;
  promote)
    lock
    # A copy that is still running must not replace the new primary.
    rm -f "$PGDATA.rebuild-wanted"
    is_replica=$(sql 'SELECT pg_is_in_recovery()')
    # An interrupted demotion leaves standby.signal on a primary.
    if [ "$is_replica" = t ]; then pg_ctl promote -s; else rm -f "$PGDATA/standby.signal"; fi ;;
  rebuild)
    # The copy can outlast a request, so it runs in the background. The output is the previous attempt's error.
    exec 8>"$PGDATA.rebuild-lock"
    flock -n 8 || exit 0
    touch "$PGDATA.rebuild-wanted" "$PGDATA.rebuild-log"
    head -n 1 "$PGDATA.rebuild-log"
    trap '' HUP
    rebuild </dev/null >"$PGDATA.rebuild-log" 2>&1 & ;;
  *)
    echo 'usage: host.sh SETTINGS exists|demote|promote|rebuild' >&2
    exit 2 ;;
esac
