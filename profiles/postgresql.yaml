# One atomic snapshot is a crash image, which PostgreSQL recovers from its WAL, so nothing runs for it. Files are copied
# during a non-exclusive base backup, and the WAL after it. No query waits, and backup_label exists only in the copy.
# Later copies add only the WAL to that base, for as long as a temporary slot keeps it.
# Source: the PostgreSQL manual, "File System Level Backup" and "Making a Base Backup Using the Low Level API".
name: postgresql
match:
  variables: [PGDATA]
  processes: [postgres, postmaster]
  images: [postgres, postgresql, postgresql-repmgr, postgis, pgvector, timescaledb*]
  ports: [5432]
# A replica's copy is older than the primary's, so Patroni must not elect it.
startFirst: Newest
# Members that stop together can end at different positions. The primary of the latest timeline has every commit.
beforeStart: |
  [ "$MODE/$SEED" = Stopped/ask ] || exit 0
  controls() { find -H "$1" -maxdepth 4 -path '*/global/pg_control' 2>/dev/null || true; }
  control=$(each "$PATHS" controls | sort -u)
  [ -f "$control" ] || exit 0
  cd "${control%/global/*}"
  timeline=$(ls pg_wal/ | sed -nE 's/^([0-9A-F]{8})[0-9A-F]{16}$/\1/p' | LC_ALL=C sort | tail -n 1)
  if [ -e standby.signal ] || [ -e recovery.conf ]; then primary=0; else primary=1; fi
  [ -z "$timeline" ] || echo "position $((0x$timeline * 2 + primary))"
# The operator's programs and certificates are missing, and no other server may be contacted. A standby stays one, and
# replays the WAL that it has. Clients may require TLS, so the server gets a certificate of its own if it can.
standalone: |
  data=$(printf '%s\n' "$PATHS" | head -n 1)
  # If the script paths failed in the source, the recovery point has only the mount paths.
  [ -f "$data/PG_VERSION" ] || data=${PGDATA:-$data}
  version=$(cat "$data/PG_VERSION")
  PATH=$PATH:/usr/lib/postgresql/$version/bin:/usr/pgsql-$version/bin
  own=$(mktemp -d /dev/shm/antipode.XXXXXX)
  sockets=$own ssl=off
  case ${PGHOST:-} in /*) ! mkdir -p "$PGHOST" || sockets=$PGHOST ;; esac
  if openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=antipode -keyout "$own/key" -out "$own/crt" 2>/dev/null; then ssl=on; fi
  # The kubelet adds permissions for fsGroup, which the server refuses.
  [ ! -O "$data" ] || chmod 700 "$data"
  rm -f "$data/postmaster.pid"
  exec postgres -D "$data" -k "$sockets" -c logging_collector=off -c log_destination=stderr \
    -c ssl=$ssl -c ssl_cert_file="$own/crt" -c ssl_key_file="$own/key" -c ssl_ca_file= -c ssl_crl_file= \
    -c archive_mode=off -c restore_command= -c archive_cleanup_command= -c primary_conninfo= \
    -c synchronous_standby_names= -c max_logical_replication_workers=0
setup: |
  program psql >/dev/null
  unset PGHOSTADDR PGSERVICE PGTARGETSESSIONATTRS
  port=$(setting PGPORT POSTGRESQL_PORT_NUMBER)
  # A PGHOST that is not a directory may name another member.
  sockets=
  case ${PGHOST:-} in /*) sockets=$PGHOST ;; esac
  for pid in $(pids postgres postmaster); do
    { read -r _ && read -r _ && read -r _ && read -r port && read -r socket; } 2>/dev/null <"/proc/$pid/cwd/postmaster.pid" || continue
    sockets="$sockets $socket"
    break
  done
  export PGPORT="${port:-5432}" PGCONNECT_TIMEOUT=10 PGAPPNAME=antipode PGDATABASE=postgres
  export PGOPTIONS='-c lock_timeout=3s -c statement_timeout=0 -c idle_in_transaction_session_timeout=0'
  sql() { psql -XAtqw -v ON_ERROR_STOP=1 "$@"; }
  login() {
    export PGUSER="${1:-postgres}" PGPASSWORD="$2" PGHOST
    for PGHOST in $sockets /var/run/postgresql /tmp 127.0.0.1; do refusal=$(sql -c '' 2>&1) && return; done
    return 1
  }
  connect() {
    admin=$(setting POSTGRES_POSTGRES_PASSWORD POSTGRESQL_POSTGRES_PASSWORD POSTGRESQL_ADMIN_PASSWORD PGPASSWORD_SUPERUSER)
    user=$(setting POSTGRES_USER POSTGRESQL_USERNAME POSTGRESQL_USER PATRONI_SUPERUSER_USERNAME PGUSER)
    password=$(setting POSTGRES_PASSWORD POSTGRESQL_PASSWORD PATRONI_SUPERUSER_PASSWORD PGPASSWORD)
    { [ -n "$admin" ] && login postgres "$admin"; } || login "$user" "$password" || login postgres "$password" || fail "$refusal"
  }
  data_directory() {
    data=$(sql -c "SELECT setting FROM pg_settings WHERE name = 'data_directory'")
    data=${data:-$PGDATA}
  }
  log_setting="SELECT setting FROM pg_settings WHERE name = 'log_directory' AND current_setting('logging_collector')::bool"
  # Prints the folder of the server's messages, unless the data directory is in it.
  log_folder() (
    [ -n "$1" ] && cd "$data" && cd -P "$1" 2>/dev/null || exit 0
    case $(readlink -f "$data")/ in "${PWD%/}"/*) ;; *) pwd ;; esac
  )
  in_databases() {
    names=$(sql -c "SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate AND has_database_privilege(oid, 'CONNECT')")
    one() { PGDATABASE=$2; "$1"; }
    each "$names" one "$1"
  }
paths: |
  connect
  data_directory
  [ -d "$data" ] || fail "$PGUSER may not read data_directory, and PGDATA is not set"
  own=$(for path in "$data" "$data"/pg_tblspc/* "$data/pg_wal"; do [ ! -e "$path" ] || readlink -f "$path"; done)
  printf '%s\n' "$own"
  report_other_files "$(printf '%s\n' "$own"; log_folder "$(sql -c "$log_setting")")"
backup: |
  connect
  data=$(printf '%s\n' "$PATHS" | head -n 1)
  wal=$(readlink -f "$data/pg_wal")
  session sql
  ask() { reply=; send "$1;"; }
  require() { ask "SELECT $1"; [ "$reply" = t ] || fail "$2"; }
  ask "SELECT set_config(name, '0', false) FROM pg_settings WHERE name IN ('idle_session_timeout', 'transaction_timeout')"
  ask 'SET client_min_messages = error; SHOW server_version_num'
  version=$reply
  require "$version >= 100000 AND current_setting('wal_level') <> 'minimal'" \
    'an online backup needs PostgreSQL 10 or later, and wal_level replica or logical. Set that, or use one PVC with snapshots'

  # held_while CHECK: like `held`, but repeats the check. A smart shutdown would wait for this session.
  held_while() {
    exec 7<&0
    # Without exec, the shell would keep a copy of the pipe, and with it the session.
    (exec <&7 8>&- 9<&-; held) &
    while kill -0 $! 2>/dev/null; do
      ! grep -q '^stopping' "$data/postmaster.pid" || fail 'the server is shutting down'
      "$1"
      # Proxies close a connection that stays silent.
      echo
      sleep 1
    done
    "$1"
  }

  # Snapshots with the WAL last are a crash image too, if recovery starts at a checkpoint that all of them have.
  if [ "$MODE" = Ordered ]; then
    case $wal/ in "$(printf '%s\n' "$PATHS" | tail -n 1)"/*) ;; *) fail "the script paths must print $wal last" ;; esac
    ask 'SELECT redo_lsn FROM pg_control_checkpoint()'
    redo=$reply
    same_checkpoint() {
      require "redo_lsn = '$redo' FROM pg_control_checkpoint()" \
        'a checkpoint ended between the snapshots of its PVCs. If retries fail too, raise max_wal_size or use group snapshots'
    }
    held_while same_checkpoint
    exit
  fi

  if [ "$version" -ge 150000 ]; then start="pg_backup_start('antipode', true)" stop='pg_backup_stop(false)'
  else start="pg_start_backup('antipode', true, false)" stop='pg_stop_backup(false, false)'; fi
  slot="FROM pg_replication_slots WHERE slot_name = 'antipode_backup' AND temporary"
  has_slot() {
    require "restart_lsn IS NOT NULL $slot AND active_pid = $holder" \
      'the replication slot antipode_backup was lost. Check max_slot_wal_keep_size, and the free space for WAL'
  }
  ask "SELECT active_pid $slot"
  holder=${reply:-0}
  if [ "$MODE" = Watch ]; then
    ask "SET application_name = 'antipode-copy'"
    # The WAL continues a base only with the same slot and role, and on the same timeline.
    identify() {
      has_slot
      # A slot does not notice that pg_archivecleanup has deleted its WAL, which begins with the oldest segment.
      ask "SELECT concat_ws(' ', restart_lsn - '0/0', pg_size_bytes(current_setting('wal_segment_size'))) $slot"
      set -- $reply
      set -- "$wal"/????????$(printf %08X%08X $(($1 >> 32)) $((($1 & 0xFFFFFFFF) / $2)))
      [ -e "$1" ] || fail "the WAL that the backup needs was deleted from $wal"
      ask "SELECT concat_ws(',', active_pid, restart_lsn, pg_is_in_recovery()) $slot"
      current=$reply,$(ls "$wal/" | grep '\.history$' | tail -n 1)
    }
    same_history() {
      identify
      [ "$current" = "$first" ] || fail 'the timeline changed during the copy'
      # The folder of a new tablespace would count as other files, which are copied after the WAL.
      for link in "$data"/pg_tblspc/*; do
        [ ! -e "$link" ] || printf '%s\n' "$PATHS" | grep -qxF "$(readlink -f "$link")" ||
          fail 'a tablespace was created during the copy'
      done
    }
    identify
    first=$current
    ask 'SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END'
    printf '%s\n' "file $data/antipode_wal_end" "text $reply"
    ask "SELECT '$reply'::pg_lsn - '0/0'"
    echo "log $first $reply"
    held_while same_history
    exit
  fi
  if [ "$MODE" = Files ]; then
    ask "SELECT $start"
    held_while has_slot
    ask "SELECT replace(rtrim(labelfile, chr(10)), chr(10), '|') FROM $stop"
    echo "file $data/backup_label"
    printf '%s\n' "$reply" | tr '|' '\n' | sed 's/^/text /'
    exit
  fi

  # A temporary slot keeps the WAL, and ends with this session. It may use a third of the free space.
  require "(rolsuper OR rolreplication) AND has_function_privilege('${start%%(*}'::regproc, 'EXECUTE') FROM pg_roles WHERE rolname = current_user" \
    "$PGUSER may not take a backup. Give it REPLICATION, and EXECUTE on ${start%%(*} and ${stop%%(*}"
  position='CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END'
  ask "SELECT $position"
  first=$reply
  has_room() {
    set -- $(df -Pk "$wal" | tail -n 1)
    [ $# -ge 6 ] || fail "df cannot read the free space of $wal"
    ask "SELECT 2 * ($position - '$first'::pg_lsn) / 1024 + 65536 < $4"
    [ "$reply" = t ]
  }
  full="$wal has too little free space to keep the WAL during a backup. Enlarge its PVC, or use storage with snapshots"
  has_room || fail "$full"
  # An operator that was cut off may have left its session.
  ask "SELECT pg_terminate_backend(active_pid), pg_sleep(1) $slot"
  ask "SELECT pg_backend_pid() FROM pg_create_physical_replication_slot('antipode_backup', true, true)"
  holder=$reply idle=0 was_used=false
  keeps_wal() {
    has_slot
    # Between captures it keeps no more than a crash may have to replay anyway, and not for an operator that is gone.
    # It also gives up the last free slot, without which no replica can be cloned.
    ask "SELECT CASE WHEN EXISTS (SELECT FROM pg_stat_activity WHERE application_name = 'antipode-copy') THEN 0
      WHEN $was_used AND (SELECT count(*) FROM pg_replication_slots) >= current_setting('max_replication_slots')::int THEN 1200
      WHEN $position - '$first'::pg_lsn > pg_size_bytes(current_setting('max_wal_size')) THEN 1200 ELSE $idle + 1 END"
    idle=$reply
    [ "$idle" != 0 ] || was_used=true
    [ "$idle" -lt 1200 ] || fail 'the WAL has exceeded max_wal_size, no replication slot is free, or no copy has needed it for 20 minutes'
    has_room && return
    printf '%s\n' "$full" >&2
    # Only a checkpoint frees the space.
    ask "SELECT pg_drop_replication_slot('antipode_backup'); CHECKPOINT"
    exit 1
  }
  # The WAL restores these folders, or the server empties them when it starts. Its messages are worth no new base.
  for folder in base global pg_commit_ts pg_dynshmem pg_logical pg_multixact pg_notify pg_serial pg_snapshots pg_stat \
    pg_stat_tmp pg_subtrans pg_twophase pg_xact; do echo "logged $data/$folder"; done
  for folder in "$data"/pg_tblspc/*/PG_*; do [ ! -d "$folder" ] || echo "logged $(readlink -f "$folder")"; done
  ask "$log_setting"
  folder=$(log_folder "$reply")
  [ -z "$folder" ] || echo "logged $folder"
  # A standby's backup ends at the position in pg_control.
  printf 'last %s\n' "$data/global/pg_control" "$data/pg_replslot" "$wal"
  held_while keeps_wal
# Under Patroni, a cluster without a leader has only standbys that do not stream. Without pg_monitor, states are NULL.
health: |
  connect
  receiver="SELECT pid FROM pg_stat_wal_receiver WHERE coalesce(status, 'streaming') = 'streaming'
    AND pg_last_wal_replay_lsn() <= greatest(pg_last_wal_receive_lsn(), latest_end_lsn)"
  state=$(sql -F ' ' -c "SELECT system_identifier, pg_is_in_recovery(),
    CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END - '0/0'::pg_lsn,
    coalesce(($receiver), 0),
    current_setting('synchronous_standby_names') = '' OR current_setting('synchronous_commit') IN ('off', 'local')
      OR (SELECT count(*) FROM pg_stat_replication WHERE coalesce(sync_state, 'sync') IN ('sync', 'quorum'))
        >= coalesce(substring(current_setting('synchronous_standby_names') FROM '([0-9]+) *[(]')::int, 1)
    FROM pg_control_system()")
  set -- $state
  printf '%s\n' "cluster $1" "position $3"
  if [ "$2" = t ]; then
    echo 'role replica'
    # A standby with another history is ahead of the stream, or restarts its receiver as soon as records arrive.
    { [ "$4" != 0 ] && sleep 1 && [ "$(sql -c "$receiver")" = "$4" ]; } ||
      unjoined 'the standby does not stream from a primary. Check that one is running. If it is, read the log of the standby, and clone it again (patronictl reinit, or pg_basebackup)'
  else
    echo 'role primary'
    # Recovery accepts a WAL that ends early. A flush can stop at a page boundary, inside a record that is never replayed.
    data_directory
    # A point-in-time recovery of the copy ends early on purpose, and its timeline's history names its target.
    has_target() {
      find "$data/pg_wal/" -name '*.history' -newer "$data/antipode_wal_end" -exec tail -n 1 {} ';' | grep -qv 'no recovery target'
    }
    if end=$(grep -sxE '[0-9A-F]{1,8}/[0-9A-F]{1,8}' "$data/antipode_wal_end") && ! has_target; then
      reached=$(sql -c "SELECT '$end' <= coalesce(CASE WHEN ('$end'::pg_lsn - '0/0') % current_setting('wal_block_size')::int > 0
        THEN pg_last_wal_replay_lsn() END, pg_current_wal_lsn())")
      [ "$reached" = t ] ||
        fail "the restored WAL ends before $end, so commits are missing. Use another recovery point, or delete $data/antipode_wal_end to accept the loss"
    fi
    [ "$5" = t ] || unjoined 'commits wait for a synchronous standby. Start the standbys in synchronous_standby_names'
  fi
fingerprint: |
  connect
  sql -c "SELECT '0 system identifier ' || system_identifier FROM pg_control_system()"
  tables() {
    printf '%s\n' "SELECT '0 database ' || current_database();
      SELECT format('SELECT count(*) || %L FROM (SELECT FROM ONLY %I.%I LIMIT 1000) t',
        ' table ' || current_database() || '.' || nspname || '.' || relname, nspname, relname)
      FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
      WHERE relkind = 'r' AND relpersistence = 'p' AND nspname NOT IN ('pg_catalog', 'information_schema')
        AND has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT')
      ORDER BY c.oid LIMIT 500 \\gexec
      SELECT 'antipode-warning unlogged tables are empty after a recovery, such as ' || current_database() || '.' || oid::regclass
        || '. If their rows matter, run ALTER TABLE ... SET LOGGED'
      FROM pg_class WHERE relkind = 'r' AND relpersistence = 'u' ORDER BY oid LIMIT 1;" | sql
  }
  in_databases tables
check: |
  connect
  usable=$(sql -c "SELECT 1 FROM pg_available_extensions WHERE name = 'amcheck' AND NOT pg_is_in_recovery() AND current_setting('is_superuser')::bool")
  dump() { pg_dump -w >/dev/null; }
  if [ -n "$usable" ] && command -v pg_amcheck >/dev/null; then pg_amcheck -w --all --install-missing >&2; else in_databases dump; fi
