# MySQL, MariaDB and Galera.
#
# InnoDB recovers from an atomic snapshot as from a power failure, so a snapshot locks only the tables that have no
# crash recovery. Without a snapshot, mariadb-backup or MySQL's clone plugin writes an online copy to the PVC. Where that
# would lose something, a file copy needs MariaDB's backup stages or MySQL's global read lock. All locks end with the session.
# Replicas are copied before their primary, so none is ahead. Galera is rebuilt from one member, because its
# grastate.dat does not show which rows a running server's copy has.
#
# Sources: MariaDB's "Storage Snapshots and BACKUP STAGE Commands"; Galera's recovery of a primary component (pc.cpp).
name: mysql
match:
  processes: [mariadbd, mysqld]
  images: [mariadb, mariadb-galera, mysql, mysql-server, percona-server, percona-xtradb-cluster]
  ports: [3306]
setup: |
  client=$(program mariadb mysql)
  unset MYSQL_HOST MARIADB_HOST
  port=$(setting MARIADB_PORT_NUMBER MYSQL_PORT_NUMBER MARIADB_DEFAULT_PORT_NUMBER MYSQL_TCP_PORT)
  sql() { "$client" $address --user="$user" --batch --raw --skip-column-names --unbuffered --skip-reconnect --connect-timeout=10 "$@"; }
  login() {
    user=${1:-root}
    export MYSQL_PWD="$2"
    for address in --host=localhost "--host=127.0.0.1 --port=${port:-3306}"; do
      version=$(sql -e 'SELECT version()' 2>&1) && return
    done
    refusal=${refusal:-$version}
    return 1
  }
  login "$(setting MARIADB_ROOT_USER MYSQL_ROOT_USER)" \
    "$(setting MARIADB_ROOT_PASSWORD MYSQL_ROOT_PASSWORD MARIADB_MASTER_ROOT_PASSWORD MYSQL_MASTER_ROOT_PASSWORD MYSQL_PWD)" ||
    login root '' || login "$(setting MARIADB_USER MYSQL_USER)" "$(setting MARIADB_PASSWORD MYSQL_PASSWORD)" || fail "$refusal"
  table='CONCAT("`", REPLACE(table_schema, "`", "``"), "`.`", REPLACE(table_name, "`", "``"), "`")'
  tables="information_schema.tables WHERE table_type IN ('BASE TABLE', 'SYSTEM VERSIONED')
    AND engine IN ('InnoDB', 'MyISAM', 'Aria', 'ROCKSDB') AND table_schema NOT IN ('mysql', 'sys')"
  generated() {
    statements=$(sql -e "SET sql_mode = ''; $1") || exit
    printf '%s\n' "SET sql_mode = '', lock_wait_timeout = 10;" "$statements" | sql --binary-mode
  }
paths: |
  folders=$(sql -e 'SELECT @@datadir UNION SELECT @@innodb_log_group_home_dir UNION SELECT @@innodb_data_home_dir')
  each "$(printf '%s\n' "$folders" | grep ^/)" readlink -f
  fragile=$(sql -e "SELECT 1 FROM information_schema.tables
    WHERE engine IN ('MyISAM', 'ARCHIVE', 'CSV') AND table_schema NOT IN ('mysql', 'information_schema') LIMIT 1")
  [ -z "$fragile" ] || needs_lock
  # A container that was killed has left its local copy. A script that still runs gives up without the file `alive`.
  remove() { rm -f "$1"/.antipode-copy.*/alive || :; rm -rf "$1"/.antipode-copy.* || :; }
  each "$(printf '%s\n' "$MOUNTS" "${folders%%[[:cntrl:]]*}/mysql")" remove
  offer_local_copy
# Builds an image of the whole PVC: the tables from the server's own backup, and every other file as it is.
backup: |
  data=$(printf '%s\n' "$PATHS" | sort -u)
  above() { case $data/ in "$1"/*) printf '%s\n' "$1" ;; esac; }
  mount=$(each "$MOUNTS" above | sort | tail -n 1)
  cd "$mount"
  require_visible_limit
  inner=.${data#"$mount"}
  session sql
  send 'SET lock_wait_timeout = 10;'
  is() { reply=; send "SELECT 1 FROM DUAL WHERE $1;"; [ -n "$reply" ]; }
  refuse() { ! is "$1" || fail "$2"; }
  has() { printf 'EXISTS (SELECT 1 FROM %s)' "$1"; }
  plugin() { has "information_schema.plugins WHERE plugin_status = 'ACTIVE' AND ($1)"; }
  elsewhere() { echo "CONCAT(TRIM(TRAILING '/' FROM IFNULL($1, '')), '/') NOT IN ('/', './', @@datadir)"; }
  only_innodb() {
    refuse "$(has "information_schema.tables WHERE engine NOT IN ('InnoDB', 'MEMORY')
      AND table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')")" 'some tables do not use InnoDB'
  }
  refuse "$(elsewhere @@innodb_data_home_dir) OR $(elsewhere @@innodb_log_group_home_dir) OR $(elsewhere @@innodb_undo_directory)" \
    'InnoDB has files outside the data folder'
  tool= logs=
  case $version in
    5.* | 10.[0-3].*) fail 'the server is too old' ;;
    *MariaDB*)
      reply=; send "SHOW GLOBAL VARIABLES LIKE 'wsrep_on';"
      case $reply in *ON) fail 'it is a member of a Galera cluster' ;; esac
      tool=$(program mariadb-backup mariabackup 2>/dev/null) || fail 'the container has no mariadb-backup'
      refuse "$(plugin "plugin_type = 'ENCRYPTION' OR plugin_name = 'ROCKSDB'")" 'it has a plugin for encryption or RocksDB'
      [ -f "$data/aria_log_control" ] || fail "Aria's log is outside the data folder"
      refuse "@@log_bin AND (LOCATE(@@datadir, @@log_bin_basename) <> 1 OR LOCATE(@@datadir, @@log_bin_index) <> 1)" \
        'its binary log is outside the data folder'
      # mariadb-backup copies only the redo log that is on disk.
      refuse '@@log_bin AND @@innodb_flush_log_at_trx_commit NOT IN (1, 3)' \
        'its binary log could be ahead of the tables. Set innodb_flush_log_at_trx_commit=1'
      # Any folder directly in the data folder would appear as a database.
      parent=$data/mysql memory=128 replica='ALL SLAVES' ;;
    *)
      refuse @@log_bin 'a clone would lack the binary log'
      is "$(plugin "plugin_name = 'clone'")" || fail 'the clone plugin is not loaded'
      refuse "@@log_output LIKE '%TABLE%'" 'a clone would lack the log tables'
      refuse "$(has "information_schema.innodb_tablespaces WHERE encryption = 'Y'") OR @@innodb_redo_log_encrypt" 'it encrypts tablespaces'
      refuse "$(has "information_schema.files WHERE file_name NOT LIKE './%' AND LOCATE(@@datadir, file_name) <> 1")" \
        'InnoDB has files outside the data folder'
      refuse "$(plugin "plugin_name = 'wsrep' OR plugin_name = 'group_replication'")" 'it is a member of a cluster'
      [ "$inner" != . ] || fail 'a clone must be outside the data folder, which is the top folder of the PVC'
      parent=$mount memory=64 replica=REPLICA
      case $version in 8.0.*) replica=SLAVE ;; esac ;;
  esac
  reply=; send "SHOW $replica STATUS;"
  [ -z "$reply" ] || fail 'it is a replica, and the copy would lack its position'
  only_innodb

  # Of the server's own working files, the image has only those that belong to its backup.
  list() { find . -xdev \( -path ./lost+found -o -name '.antipode-copy.*' -o -path "$inner/#innodb_*" -o -path "$inner/#ib_*" \
    -o -path "$inner/#clone" \) -prune -o ! -path . \( "$@" \) -print; }
  table_file='(\.(ib[du]|frm|par|opt|TR[GN]|sdi|MA[DI]|MY[DI]|CS[MV])|/#sql.*)$'
  linked() { [ ! -d "$1" ] || printf '%s\n' "$1"; }
  odd=$(list -name '*.isl' -o -name '*.ibb' -o -name '*[[:cntrl:]]*'; each "$(list -type l)" linked
    [ "$(id -u)" = 0 ] || list ! -user "$(id -u)")
  [ -z "$odd" ] || fail "it cannot be copied with its owner and links: $mount/${odd%%[[:cntrl:]]*}"
  [ "$(list ! -type s | grep -cvE "$table_file")" -le 1000 ] || fail 'the PVC has more than 1000 other files and folders'

  # has_room KIB MIB: a fifth of the disk stays free, and the container does not reach its memory limit.
  has_room() {
    set -- "$1" "$2" $(df -Pk . | tail -n 1)
    [ $(($6 - $1)) -gt $(($4 / 5)) ] || fail 'less than a fifth of the PVC would stay free. Enlarge it'
    limit=$(cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes 2>/dev/null | head -n 1)
    used=$(cat /sys/fs/cgroup/memory.stat /sys/fs/cgroup/memory/memory.stat 2>/dev/null | sed -nE 's/^(anon|total_rss|shmem) /-/p')
    case $limit in [0-9]*)
      [ $(((limit $used) / 1048576)) -gt "$2" ] || fail "the container has less than $2 MiB of free memory. Raise its limit"
    esac
  }
  size=$(du -skx . 2>/dev/null | cut -f 1)
  [ $size -le $((MAX_COPY * 1024)) ] || fail "it has more than $MAX_COPY MiB. Enlarge the PVC or raise the RPO"
  has_room $((size + size / 8)) "$memory"
  # The mark outlasts a container that the copy has killed, and a limit that no check here can see.
  mark=${pipes%/*}/antipode-copy.$(stat -c %i "$data") harm=
  [ -z "$(find $mark -mmin -1440 2>/dev/null)" ] || fail "one failed within the last day. To retry now, delete $mark"

  exec 7<&0
  cat <&7 >/dev/null 8>&- 9<&- &
  listener=$! worker= work=
  release() {
    [ -n "$harm" ] && [ -e "$work/alive" ] || rm -f $mark
    # A cp below the worker would go on filling its deleted file.
    below=$(kill -STOP $worker 2>/dev/null && grep -ls "^PPid:.$worker\$" /proc/[0-9]*/status | cut -d / -f 3)
    for pid in $below $worker $listener; do { kill -KILL $pid; wait $pid; } 2>/dev/null; done
    # A clone outlives its client.
    tries=0
    while [ -n "$worker" ] && [ -z "$tool" ] && [ $((tries += 1)) -lt 100 ]; do
      clone=$(sql -e "SELECT id FROM information_schema.processlist WHERE info LIKE 'CLONE%${work##*/}%'") && [ -n "$clone" ] || break
      sql -e "KILL $clone"
      sleep 0.2
    done
    [ -z "$work" ] || rm -rf "$work" || { sleep 1; rm -rf "$work"; }
  }
  work=$(mktemp -d "$parent/.antipode-copy.XXXXXX")
  touch "$work/alive" $mark
  # As in the server, so that the group can write: a restored Pod may have another user.
  umask 007
  started=$(stat -c %Z "$work/alive") owner=$(stat -c %u:%g "$data") image=$work/image copy=$work/image/$inner
  own() { [ "$(id -u)" != 0 ] || chown -R "$owner" "$work"; }
  mkdir -p "${copy%/*}"
  own
  is_wanted() {
    [ -e "$work/alive" ] || fail 'its local copy was removed'
    harm=1; has_room 0 16; harm=
    kill -0 $listener 2>/dev/null || { listener=; return 1; }
  }
  # watched COMMAND...: ends it if production would suffer, or the operator is gone
  watched() {
    "$@" >"$work/log" 2>&1 7<&- 8>&- 9<&- &
    worker=$! waits=0
    while kill -0 $worker 2>/dev/null; do
      is_wanted || fail 'the capture has ended'
      if is "$(has "information_schema.processlist WHERE state = 'Waiting for backup lock'")"; then waits=$((waits + 1)); else waits=0; fi
      [ $waits -lt 12 ] || fail 'a statement waited 3s for the backup lock'
      sleep 0.25
    done
    harm=1
    wait $worker || fail "$(grep -iE 'error|fail' "$work/log" | tail -n 2; tail -n 1 "$work/log")"
    worker= harm=
  }
  # A table that is missing from the backup and has changed since it started was created or renamed after it.
  add_other_files() {
    list ! -type d ! -type s >"$work/files"
    while IFS= read -r file; do
      [ ! -e "$image/$file" ] || continue
      case ${file#"$inner"/} in ibtmp* | ib_logfile* | aria_log.* | ddl*.log | undo*_trunc.log) continue ;; esac
      if [ "${file#"$inner"/}" != "$file" ] && printf '%s\n' "$file" | grep -qE "$table_file"; then
        [ "$(stat -c %Z "$file")" -lt "$started" ] || continue
      fi
      cp -a "$file" "$image/$file" || [ ! -e "$file" ]
    done <"$work/files"
  }
  add_folder() {
    mkdir -p "$image/$1"
    chown "$(stat -c %u:%g "$1")" "$image/$1"
    chmod "$(stat -c %a "$1")" "$image/$1"
  }
  folders=$(list -type d | sort)
  if [ -n "$tool" ]; then
    reply=; send 'SELECT @@socket;'
    socket=$reply
    reply=; send "SELECT IF(@@log_bin, @@log_bin_index, '/dev/null');"
    index=$reply logs=$(cat "$reply")
    copy=${copy%/.}
    # Commits wait until it has read the end of the redo log, which it would otherwise do once a second.
    watched "$tool" --no-defaults --backup $address --socket="$socket" --user="$user" --log-copy-interval=20 \
      --databases-exclude=lost+found --target-dir="$copy"
    position=$(cat "$copy"/*_binlog_info 2>/dev/null | cut -f 2)
    watched "$tool" --defaults-file="$copy/backup-my.cnf" --prepare --use-memory=32M --target-dir="$copy"
    rm -f "$copy"/xtrabackup_* "$copy"/mariadb_backup_* "$copy/backup-my.cnf"
  else
    watched sql -e "CLONE LOCAL DATA DIRECTORY = '$image/${inner#./}'"
  fi
  own
  each "$folders" add_folder
  watched add_other_files
  [ "$(list -type d | sort)" = "$folders" ] || fail 'a database was created or dropped during the copy'
  only_innodb
  if [ -n "$logs" ]; then
    # The server recovers its GTIDs from the last file only while that is marked as open.
    [ "$(cat "$index")" = "$logs" ] || fail 'the binary log was rotated or purged during the copy'
    last=$(cd "$data" && readlink -f "$(printf '%s\n' "$logs" | tail -n 1)")
    [ "$position" -le "$(wc -c <"$image${last#"$mount"}")" ] || fail 'the backup has no position in the binary log'
    truncate -s "$position" "$image${last#"$mount"}"
  fi
  printf '%s\n' "copy $image" antipode-held
  # The session ends when the server shuts down. Proxies close a connection that stays silent.
  while is_wanted; do send 'DO 0;'; echo; sleep 0.25; done
  [ -e "$work/alive" ] || fail 'its local copy was removed'
# Unless innodb_flush_log_at_trx_commit is 1, MariaDB ignores the statement, and flushes once a second.
flush: |
  sql -e 'FLUSH LOCAL ENGINE LOGS'
  lsn() { found=$(sql -e "SHOW GLOBAL STATUS LIKE 'Innodb_lsn_$1'") || exit; found=${found##*[!0-9]}; echo "${found:-0}"; }
  target=$(lsn current) tries=0
  while flushed=$(lsn flushed) || exit; [ "$flushed" -lt "$target" ]; do
    [ $((tries += 1)) -lt 40 ] || fail 'the redo log was not flushed within 10s: lower innodb_flush_log_at_timeout'
    sleep 0.25
  done
hold: |
  session sql --binary-mode
  send "SET sql_mode = '', lock_wait_timeout = 1, wait_timeout = $((MAX_HOLD + 2)), group_concat_max_len = 16777216;"
  reply=
  [ "$MODE" != Snapshot ] || send "SELECT IFNULL(GROUP_CONCAT($table), '') FROM information_schema.tables
    WHERE engine IN ('MyISAM', 'ARCHIVE', 'CSV') AND table_schema NOT IN ('mysql', 'information_schema');"
  fragile=$reply
  case ${fragile:+tables}/$version in
    /10.[4-9].* | /10.1[01].* | /1[1-9].*MariaDB*)
      send 'BACKUP STAGE START; BACKUP STAGE BLOCK_COMMIT;'
      end='BACKUP STAGE END;' ;;
    *)
      # Even after its timeout, FLUSH TABLES blocks a table until the statements and locks that were using it have ended.
      running="information_schema.processlist WHERE id <> CONNECTION_ID() AND info IS NOT NULL AND state <> 'User lock'"
      statement="CONCAT(id, ':', CRC32(info))" tries=0
      case $version in *MariaDB*) locks= ;; *)
        locks="UNION SELECT processlist_id FROM performance_schema.metadata_locks
          JOIN performance_schema.threads ON thread_id = owner_thread_id WHERE lock_type = 'SHARED_READ_ONLY'"
      esac
      while
        reply=
        send "SELECT GROUP_CONCAT($statement) INTO @seen FROM $running; DO SLEEP(0.05);
          SELECT id FROM $running AND FIND_IN_SET($statement, @seen) $locks;"
        [ -n "$reply" ]
      do
        [ $((tries += 1)) -lt 60 ] ||
          fail "no lock was taken, because it would block other clients behind connection $reply. See SHOW PROCESSLIST"
      done
      send "FLUSH LOCAL TABLES $fragile WITH READ LOCK;"
      end='UNLOCK TABLES;' ;;
  esac
  if [ -n "$fragile" ]; then
    # These engines leave their writes in the page cache, which a snapshot lacks.
    to_disk() { find -H "$1" -name lost+found -prune -o \( -name '*.MY[DI]' -o -name '*.ARZ' -o -name '*.CS[VM]' \) -exec sync {} +; }
    each "$PATHS" to_disk
  else
    # Commits since the script `flush` may be only in memory.
    sql -e 'FLUSH LOCAL ENGINE LOGS'
    lsn() { found=$(sql -e "SHOW GLOBAL STATUS LIKE 'Innodb_lsn_$1'") || exit; found=${found##*[!0-9]}; echo "${found:-0}"; }
    target=$(lsn current) tries=0
    while flushed=$(lsn flushed) || exit; [ "$flushed" -lt "$target" ]; do
      [ $((tries += 1)) -lt 40 ] || fail 'the redo log was not flushed within 10s: lower innodb_flush_log_at_timeout'
      sleep 0.25
    done
  fi
  # Unlike MariaDB, MySQL writes its modified pages as soon as it is idle. The checkpoint that follows saves the
  # AUTO_INCREMENT counters, which modifies another page. Servers before 8.0.30 have no status for it.
  case $MODE/$version in Snapshot/* | *MariaDB*) ;; *)
    innodb() { reply=; send "SHOW GLOBAL STATUS LIKE 'Innodb_$1';"; count=${reply##*[!0-9]}; }
    checkpointed() { innodb redo_log_checkpoint_lsn; checkpoint=$count; innodb redo_log_current_lsn; [ "$count" = "$checkpoint" ]; }
    tries=0
    until innodb buffer_pool_pages_dirty; [ "$count" = 0 ] && { checkpointed || [ $((tries += 1)) -gt 12 ]; }; do sleep 0.5; done
  esac
  # InnoDB keeps writing in the background. That is harmless only as long as it just appends to its redo log.
  held '/ib_logfile|/#innodb_(redo|temp)/|/ibtmp|/aria_log|relay|\.(log|err|info|cache)$'
  send "$end"
health: |
  status=$(sql -e "SHOW GLOBAL STATUS LIKE 'wsrep%'; SHOW GLOBAL VARIABLES WHERE variable_name IN ('wsrep_on', 'server_id',
    'server_uuid', 'sync_binlog', 'innodb_flush_log_at_trx_commit', 'relay_log_recovery', 'group_replication_group_name')")
  field() { printf '%s\n' "$status" | sed -nE "s/^ *$1:?[[:space:]]//p"; }

  if [ "$(field wsrep_on)" = ON ]; then
    history=$(field wsrep_cluster_state_uuid) position=$(field wsrep_last_committed)
    printf '%s\n' "cluster $history" "position $position" "members $(field wsrep_cluster_size)"
    state="$(field wsrep_cluster_status), $(field wsrep_local_state_comment), wsrep_ready=$(field wsrep_ready)"
    [ "$state" = 'Primary, Synced, wsrep_ready=ON' ] || unjoined "this Galera member is not synced with a primary component: $state"
    # Captures do not compare members.
    case $MODE in Snapshot | Files) exit ;; esac
    counts=$(generated "SELECT CONCAT('SELECT CONCAT(', QUOTE(CONCAT('agree ', REPLACE($table, ' ', '%20'), '@$position ')),
      ', COUNT(*)) FROM (SELECT 1 FROM ', $table, ' LIMIT 10000) t;') FROM $tables AND engine = 'InnoDB' ORDER BY 1 LIMIT 100")
    status=$(sql -e "SHOW GLOBAL STATUS LIKE 'wsrep_last_committed'")
    [ "$(field wsrep_last_committed)" != "$position" ] || printf '%s\n' "$counts"
    exit
  fi

  group=$(field group_replication_group_name)
  if [ -n "$group" ]; then
    echo "cluster $group"
    status=$(sql --vertical --column-names -e "SELECT MAX(IF(member_id = @@server_uuid, member_state, '')) state,
      SUM(member_state = 'ONLINE') online, SUM(member_state <> 'UNREACHABLE') * 2 > COUNT(*) quorum
      FROM performance_schema.replication_group_members")
    echo "members $(field online)"
    [ "$(field state)/$(field quorum)" = ONLINE/1 ] || unjoined 'this member is not online in a majority of its replication group'
    exit
  fi

  case $version in
    *MariaDB*) show='ALL SLAVES' id=server_id source=Master_Server_Id ;;
    *) show=REPLICA id=server_uuid source=Master_UUID ;;
  esac
  case $version in 5.* | 8.0.*) show=SLAVE ;; esac
  if ! channels=$(sql --vertical --column-names -e "SHOW $show STATUS" 2>&1); then
    # With a random root password, only the application's user can log in.
    case $channels in *'ERROR 1227'*) warn "replication is not checked: grant $user REPLICATION CLIENT, or SLAVE MONITOR in MariaDB"; exit ;; esac
    fail "$channels"
  fi
  if [ -z "$channels" ]; then
    replicas=$(sql -e "SELECT COUNT(*) FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%'")
    echo 'role primary'
    # Unrelated servers often have the same server_id.
    [ "$replicas" != 0 ] || exit 0
    echo "cluster $(field $id)"
    case $MODE/$(field sync_binlog)/$(field innodb_flush_log_at_trx_commit) in Snapshot/1/[13]) ;; Snapshot/*)
      warn 'restored replicas may differ from this primary: set sync_binlog=1 and innodb_flush_log_at_trx_commit=1 on it'
    esac
    exit
  fi
  status=$(printf '%s\n' "$status" "$channels" | sed 's/^ *Replica_/Slave_/; s/^ *Source_/Master_/')
  echo 'role replica'
  field $source | sed -n '/^0*$/!s/^/cluster /p'
  [ "$(field Using_Gtid)" != No ] || warn 'this replica may repeat transactions after a restore: use MASTER_USE_GTID=slave_pos'
  [ "$(field Auto_Position)/$(field relay_log_recovery)" != 0/OFF ] ||
    warn 'this replica may repeat transactions after a restore: set relay_log_recovery=ON'
  # The text of a replication error can contain rows.
  if [ "$(field Last_SQL_Errno | sort -u)" = 0 ]; then end=unjoined; else end=fail; fi
  [ "$(field 'Slave_(IO|SQL)_Running' | sort -u)" = Yes ] ||
    $end "this replica does not replicate (I/O error $(field Last_IO_Errno), SQL error $(field Last_SQL_Errno)). See SHOW $show STATUS"
# Bitnami's entrypoint bootstraps Galera only while no other member has an address.
startFirst: Newest
beforeStart: |
  states() { find -H "$1" -maxdepth 3 -name grastate.dat 2>/dev/null || true; }
  state=$(each "$PATHS" states | sort -u)
  [ -n "$state" ] && [ "$SEED" != unknown ] || exit 0
  [ -f "$state" ] || fail "cannot tell which Galera state is in use. Remove all but one of:" $state
  cd "${state%/*}"
  none=00000000-0000-0000-0000-000000000000
  history=$(sed -n 's/^uuid: *//p' grastate.dat) position=$(sed -n 's/^seqno: *//p' grastate.dat)
  # Only a clean shutdown removes gvwstate.dat. A locked server also saves a position, which its data may not have reached.
  # This script's own heading lasts until the server starts.
  [ "$MODE" = Stopped ] && { [ ! -e gvwstate.dat ] || grep -q Antipode grastate.dat; } && [ -n "$position" ] || position=-1

  if [ "$SEED" = ask ]; then
    [ "$MODE" = Stopped ] || exit 0
    # These members were waiting for a state transfer. The last member also has no history if it is killed during DDL.
    if [ -e sst_in_progress ] || [ ! -d mysql ] || { [ "$history" = $none ] && grep -q 'bootstrap: 0' grastate.dat; }; then
      position=0
    elif [ "$position" = -1 ] && ! ls ./*/*.isl >/dev/null 2>&1 && scratch=$(mktemp -d); then
      # InnoDB has the position. The server's settings are unknown here, so it recovers only a copy of its system files.
      # With an .isl file, that recovery would follow absolute paths to the real tables.
      release() { rm -rf "$scratch"; }
      position=$(
        timeout 10 find . -maxdepth 1 \( -name 'ibdata*' -o -name 'ib_logfile*' -o -name 'undo[0-9]*' \) -exec cp -t "$scratch" {} + &&
          timeout -s KILL 15 mariadbd --no-defaults --user=root --datadir="$scratch" --socket="$scratch/socket" --skip-networking \
            --innodb-force-recovery=1 --innodb-log-file-size=8M --binlog-format=ROW \
            --wsrep-on --wsrep-provider=/dev/null --wsrep-cluster-address=gcomm:// --wsrep-recover 2>&1 |
          sed -n 's/.*Recovered position: [^:]*:\([0-9]*\).*/\1/p'
      ) || position=
    fi
    case $position in [0-9]*) echo "position $position" ;; esac
    exit 0
  fi

  # Renames a copy, so that the file is never partial and keeps the server's user as its owner.
  write() { file=$1; shift; cp -p grastate.dat .antipode 2>/dev/null || :; printf '%s\n' "$@" >.antipode; mv .antipode "$file"; }
  save() { write grastate.dat '# Antipode' 'version: 2.1' "uuid:    $1" "seqno:   $2" "safe_to_bootstrap: $3"; }
  id=$(cat /proc/sys/kernel/random/uuid)
  [ "$position" != -1 ] || rm -f galera.cache gcache.page.*
  case $SEED/$position in
    no/-1)
      # A member without a history requests a full state transfer. Without the file, it would be safe to bootstrap.
      save $none -1 0
      rm -f gvwstate.dat ;;
    no/*) save "$history" "$position" 0 ;;
    yes/-1)
      # No other member may have the seed's position, because it would skip the state transfer.
      recovered=$(printf '%s\n' "$PEERS" | sed -n "s/^$POD position //p")
      [ -n "$recovered" ] && [ "${history:-$none}" != $none ] || history=$id
      save "$history" $((${recovered:-0} + 1)) 1 ;;
    yes/*) save "$history" "$position" 1 ;;
  esac
  # Even if its entrypoint never bootstraps, Galera recovers a primary component whose only member is present.
  [ "$SEED" != yes ] || write gvwstate.dat "my_uuid: $id" '#vwbeg' "view_id: 3 $id 1" 'bootstrap: 0' "member: $id 0" '#vwend'
afterStart: |
  # If two Galera members join at once, a state transfer can fail. That member stays disconnected until it restarts.
  status=$(sql -e "SHOW GLOBAL VARIABLES LIKE 'wsrep_on'; SHOW GLOBAL STATUS LIKE 'wsrep_cluster_status'")
  case $status in wsrep_on?ON*Disconnected) sql -e 'SET SESSION wsrep_on = OFF; SHUTDOWN'; exit ;; esac
  # A replica that started before its primary would wait a minute before it connects again.
  case $version in *MariaDB* | 5.* | 8.0.*) replica=SLAVE ;; *) replica=REPLICA ;; esac
  channels=$(sql --vertical --column-names -e "SHOW $replica STATUS")
  case $channels in
    *'_IO_Running: No'*) ;;
    *'_IO_Running: Connecting'*'Last_IO_Errno: 2'*) sql -e "STOP $replica IO_THREAD; START $replica IO_THREAD" ;;
  esac
fingerprint: |
  [ "$MODE" = Test ] && limit=5000 || limit=500
  generated "SELECT CONCAT('SELECT CONCAT(COUNT(*), ', QUOTE(CONCAT(' table ', table_schema, '.', table_name)),
    ') FROM (SELECT 1 FROM ', $table, ' LIMIT 1000) t;') FROM $tables ORDER BY table_schema, table_name LIMIT $limit"
check: |
  results=$(generated "SELECT CONCAT('CHECK TABLE ', $table, ';') FROM $tables")
  if printf '%s\n' "$results" | grep -iE '[[:space:]]check[[:space:]]error[[:space:]]' >&2; then exit 1; fi
