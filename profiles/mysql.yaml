name: mysql
match:
  processes: [mariadbd, mysqld]
  images: [mariadb, mariadb-galera, mysql, mysql-server, percona-server]
  ports: [3306]
setup: |
  client=$(program mariadb mysql)
  unset MYSQL_HOST MARIADB_HOST
  port=$(setting MARIADB_PORT_NUMBER MYSQL_PORT_NUMBER MYSQL_TCP_PORT)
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
# MyISAM tables do not survive a crash, and commits may not be on disk yet.
holdForSnapshots: true
hold: |
  session sql
  send 'SET lock_wait_timeout = 3, wait_timeout = 86400;'
  case $MODE/$version in
    */10.[0-3].*) send 'FLUSH LOCAL TABLES WITH READ LOCK;' ;;
    Snapshot/*MariaDB*) send 'BACKUP STAGE START; BACKUP STAGE BLOCK_COMMIT;' ;;
    *) send 'FLUSH LOCAL TABLES WITH READ LOCK;' ;;
  esac
  sql -e 'FLUSH LOCAL ENGINE LOGS'
  # Unlike MariaDB, MySQL writes its modified pages as soon as it is idle.
  case $MODE/$version in Snapshot/* | *MariaDB*) ;; *)
    until send "SHOW GLOBAL STATUS LIKE 'Innodb_buffer_pool_pages_dirty';"; [ "${reply##*[!0-9]}" = 0 ]; do sleep 0.5; done
  esac
  # InnoDB keeps writing in the background. That is harmless only as long as it just appends to its redo log.
  held '/ib_logfile|/#innodb_(redo|temp)/|/ibtmp|/aria_log|relay|\.(log|err|info|cache)$'
  send 'DO 0;'
fingerprint: |
  [ "$MODE" = Test ] && limit=5000 || limit=500
  generated "SELECT CONCAT('SELECT CONCAT(COUNT(*), ', QUOTE(CONCAT(' table ', table_schema, '.', table_name)),
    ') FROM (SELECT 1 FROM ', $table, ' LIMIT 1000) t;') FROM $tables ORDER BY table_schema, table_name LIMIT $limit"
check: |
  results=$(generated "SELECT CONCAT('CHECK TABLE ', $table, ';') FROM $tables")
  if printf '%s\n' "$results" | grep -iE '[[:space:]]check[[:space:]]error[[:space:]]' >&2; then exit 1; fi
