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
  tls=
  if [ "$(setting REDIS_TLS_ENABLED VALKEY_TLS_ENABLED)" = yes ]; then
    tls="--tls --insecure --cert $(setting REDIS_TLS_CERT_FILE VALKEY_TLS_CERT_FILE) --key $(setting REDIS_TLS_KEY_FILE VALKEY_TLS_KEY_FILE)"
  fi
  cli() { "$client" -h 127.0.0.1 -p "${port:-6379}" $tls "$@" | tr -d '\r'; }
  info() { cli INFO | sed -n "s/^$1://p"; }
  connect() {
    password=$(setting REDISCLI_AUTH REDIS_PASSWORD VALKEY_PASSWORD REDIS_AUTH REDIS_PASS AUTH)
    [ -n "$password" ] || password=$(cat /data/conf/redis.conf /etc/redis/*.conf /usr/local/etc/redis/*.conf /usr/local/etc/valkey/*.conf 2>/dev/null |
      sed -n 's/^requirepass  *"*\([^"]*\).*/\1/p' | tail -n 1)
    [ -z "$password" ] || export REDISCLI_AUTH="$password"
    answer=$(cli PING)
    [ "$answer" = PONG ] || fail "$answer"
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
  else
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
fingerprint: |
  connect
  # Keys that the restored application has written since the start must not count.
  if [ "$MODE/$(info role)/$(info aof_enabled)/$(info rdb_last_load_keys_loaded)" = Test/master/0/0 ]; then exit 0; fi
  cli INFO keyspace | while IFS=':=,' read -r database _ keys _ expiring _; do
    [ "$keys" = "$expiring" ] || echo "$((keys - expiring)) keys without expiry in $database"
  done
# The server verifies its files while it loads them, and answers only afterwards.
check: connect
