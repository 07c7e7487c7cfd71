# A dump is renamed into place, and an append-only file only grows between rewrites, so both can be copied while the
# server runs (Redis manual, "Persistence"). A server loads any dump that it finds, so none is written if saving is off.
# Cluster members know each other by ID, and adopt the address from which a known ID calls (cluster specification).
name: redis
match:
  processes: [redis-server, valkey-server]
  images: [redis, redis-cluster, redis-stack*, valkey, valkey-cluster]
  ports: [6379]
inMemory: true
# With some charts, every member that finds no Sentinel at its start becomes a master.
startPeersAfter: 90s
setup: |
  title=$(for pid in $(pids redis-server valkey-server); do tr '\0' ' ' <"/proc/$pid/cmdline"; echo; done | grep -vE '(\[|--)sentinel' | head -n 1)
  client=$(program redis-cli valkey-cli)
  port=$(printf '%s\n' "$title" | sed -n 's/^[^ ]* [^ ]*:\([0-9][0-9]*\).*/\1/p')
  tls= flags=
  cli() { "$client" -h 127.0.0.1 -p "${port:-6379}" $tls "$@" </dev/null | tr -d '\r'; }
  info() { cli INFO | sed -n "s/^$1://p"; }
  # option NAME: prints a setting from the command line or a configuration file
  option() {
    {
      cat /data/conf/*.conf /etc/redis/*.conf /etc/valkey/*.conf /usr/local/etc/redis/*.conf /usr/local/etc/valkey/*.conf \
        /tmp/redis.conf /tmp/valkey.conf $(printf '%s\n' "$flags" | grep -oE '/[^ "]*\.conf') 2>/dev/null || true
      printf '\n%s\n' "$flags" | sed -n "s/.*--\($1 \) *\([^ ]*\).*/\1\2/p"
    } | sed -n "s/^$1  *[\"']*\([^\"']*\).*/\1/p" | tail -n 1 | {
      read -r value || true
      case $value in \$*) setting "$(printf %s "$value" | tr -cd 'A-Za-z0-9_')" ;; *) printf %s "$value" ;; esac
    }
  }
  given=$(setting REDISCLI_AUTH REDIS_PASSWORD VALKEY_PASSWORD REDIS_AUTH REDIS_PASS AUTH)
  login() {
    password=${given:-$(option requirepass)}
    [ -z "$password" ] || export REDISCLI_AUTH="$password"
    cert=$(setting REDIS_TLS_CERT_FILE VALKEY_TLS_CERT_FILE) key=$(setting REDIS_TLS_KEY_FILE VALKEY_TLS_KEY_FILE)
    cert=${cert:-$(option tls-cert-file)} key=${key:-$(option tls-key-file)}
    # If the server has both ports, its title shows the plain one, where a TLS handshake can hang.
    for tls in '' ${cert:+"--tls --insecure --cert $cert --key $key"}; do
      answer=$(cli PING 2>&1 | grep . | tail -n 1)
      case $answer in PONG) return ;; NOAUTH* | LOADING* | MASTERDOWN* | BUSY*) break ;; esac
    done
    return 1
  }
  connect() {
    login || { flags=$(arguments); login; } ||
      fail "$answer. If the server needs a password or TLS, set REDIS_PASSWORD, or REDIS_TLS_CERT_FILE and REDIS_TLS_KEY_FILE"
  }
paths: |
  # A Sentinel has no data.
  [ -n "$title" ] || exit 0
  connect
  # The CONFIG command may be disabled.
  cli CONFIG GET dir | grep ^/ || printf '%s\n' "$MOUNTS"
flush: |
  connect
  [ "$(info master_link_status)" != down ] || fail 'this replica is disconnected from its master'
  if [ "$(info aof_enabled)" = 1 ]; then
    [ "$(info aof_last_write_status)" = ok ] || fail 'the append-only file cannot be written'
    each "$PATHS" sync -f
  elif [ "$(cli CONFIG GET save)" = save ]; then
    warn 'persistence is off, so the copy lacks the keys in memory. To protect them, set appendonly or save'
  else
    dumps() { find "$1" -maxdepth 2 -name '*.rdb' 2>/dev/null || true; }
    cli CONFIG GET save | grep -qx save || [ -n "$(each "$PATHS" dumps)" ] ||
      fail 'CONFIG is disabled and there is no dump, so persistence may be off. To protect the keys, run BGSAVE once'
    limit=$(cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes 2>/dev/null | grep -x '[0-9]*' || true)
    used=$(info used_memory_rss) copied=$(info rdb_last_cow_size)
    [ -z "$limit" ] || [ $((used + used / 10 + ${copied:-0})) -lt "$limit" ] ||
      fail 'BGSAVE could exceed the memory limit of the container: raise it, or set appendonly'
    # A save that is already running may lack the latest writes.
    until answer=$(cli BGSAVE); [ "$answer" = 'Background saving started' ]; do
      case $answer in *'in progress'* | *'child process'*) sleep 1 ;; *) fail "$answer" ;; esac
    done
    while [ "$(info rdb_bgsave_in_progress)" = 1 ]; do sleep 0.2; done
    [ "$(info rdb_last_bgsave_status)" = ok ] || fail 'BGSAVE failed: see the log of the Pod'
  fi
# A dump is replaced atomically, and an append-only file can be copied unless it is rewritten meanwhile.
holdPausesWrites: false
hold: |
  manifests() { find "$1" -maxdepth 2 -name '*.manifest' -exec cat {} + 2>/dev/null || true; }
  first=$(each "$PATHS" manifests)
  held
  [ "$(each "$PATHS" manifests)" = "$first" ] || fail 'the append-only file was rewritten during the copy'
health: |
  connect
  state=$(cli INFO)
  field() { printf '%s\n' "$state" | sed -n "s/^$1://p"; }
  if [ "$(field role)" = master ]; then echo role primary; else echo role replica; fi
  if [ "$(field cluster_enabled)" = 1 ]; then
    echo "cluster $(cli CLUSTER NODES | grep -vE '^$|handshake|noaddr' | cut -c 1-40 | sort | head -n 1)"
    cli CLUSTER INFO | grep -qx cluster_state:ok || unjoined 'CLUSTERDOWN: see CLUSTER NODES, and run CLUSTER MEET for each Pod'
    # After a start, the state is ok until the node timeout, even if no peer has answered.
    silent() {
      cli CLUSTER NODES | while read -r _ address roles _ pinged _ _ link slots; do
        case $roles/$pinged/$link in myself* | master/0/connected | master,nofailover/0/connected) ;; *) [ -z "$slots" ] || echo "$address" ;; esac
      done
    }
    first=$(silent)
    if [ -n "$first" ] && sleep 1 && still=$(silent | grep -xF "$first"); then
      unjoined 'no answer from the masters at' $still '- run CLUSTER MEET for each Pod'
    fi
  elif [ "$(field master_link_status)" != down ]; then
    echo "cluster $(field master_replid)"
  fi
  [ "$(field master_link_status)" != down ] || unjoined "this replica is disconnected from its master $(field master_host)"
# The pause ends with the server. A replica confirms its offset once a second.
drain: |
  connect
  [ "$(cli CLIENT PAUSE 60000 WRITE)" = OK ] || fail 'cannot pause writes, which needs CLIENT PAUSE of version 6.2'
  end=$(info master_repl_offset) tries=0
  offsets() { cli INFO replication | sed -n 's/^slave[0-9]*:.*,offset=\([0-9]*\).*/\1/p' | sort -n; }
  until seen=$(offsets); set -- $seen; [ $# -ge "$(printf '%s\n' "$PEERS" | wc -l)" ] && [ "$1" -ge "$end" ]; do
    tries=$((tries + 1))
    [ $tries -lt 25 ] || fail 'its replicas have not caught up'
    sleep 0.2
  done
# A server whose operator sets its role at run time starts as a master, and accepts writes that an election discards.
follow: |
  connect
  # These elect for themselves.
  [ "$(info cluster_enabled)" != 1 ] && ! cli CLIENT LIST | grep -q ' name=sentinel-' || exit 0
  cli CLIENT PAUSE 3000 WRITE >/dev/null
  release() { cli CLIENT UNPAUSE >/dev/null; }
  used=$(cli INFO commandstats | sed -n 's/^cmdstat_\([^:|]*\):calls=[1-9].*/\1/p')
  answer=$(cli REPLICAOF "${PEERS#* }" "${port:-6379}")
  case $answer in OK*) ;; *) fail "$answer" ;; esac
  if cli COMMAND INFO $used | grep -qx write; then echo discarded; fi
# Where the old addresses can be reached, production would take the copy for its own member.
beforeStart: |
  [ "$SEED" != ask ] || exit 0
  tables() { find "$1" -maxdepth 3 -type f -name '*.conf' -exec grep -l '^vars currentEpoch ' {} + 2>/dev/null || true; }
  forget() {
    sed -E -e '/ myself,/s/^([0-9a-f]{40}) [^ @]*(:[0-9]+@)/\1 \2/' \
      -e '/ myself,/!s/^([0-9a-f]{40}) [^ @]*@[0-9]+/\1 127.0.0.1:1@1/' -i "$1"
    sync "$1"
  }
  each "$(each "$MOUNTS" tables)" forget
afterStart: |
  connect
  [ "$(info cluster_enabled)" = 1 ] || exit 0
  known=$(cli CLUSTER NODES | grep -v myself | cut -c 1-40)
  bus=$(cli CONFIG GET cluster-port | grep -x '[1-9][0-9]*' || true)
  meet() {
    # A member with another ID, such as an empty one, must not be added to the cluster.
    id=$(cli -h "${1#* }" CLUSTER MYID)
    if [ -n "$id" ] && printf '%s\n' "$known" | grep -qxF "$id"; then
      answer=$(cli CLUSTER MEET "${1#* }" "${port:-6379}" $bus)
      [ "$answer" = OK ] || fail "$answer"
    fi
  }
  each "$PEERS" meet
fingerprint: |
  connect
  if [ "$MODE" != Test ] && [ "$(info aof_enabled)/$(cli CONFIG GET save)" = 0/save ]; then exit 0; fi
  # Keys that the restored application has written since the start must not count.
  if [ "$MODE/$(info role)/$(info aof_enabled)/$(info rdb_last_load_keys_loaded)" = Test/master/0/0 ]; then exit 0; fi
  cli INFO keyspace | while IFS=':=,' read -r database _ keys _ expiring _; do
    [ "$keys" = "$expiring" ] || echo "$((keys - expiring)) keys without expiry in $database"
  done
# The server verifies its files while it loads them, and answers only afterwards.
check: connect
