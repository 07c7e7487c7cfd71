# One atomic snapshot is a crash image, which SQLite recovers from its journal. Without one, the mover copies each file
# during a read transaction (src/mover-pod/sqlite), and it also checks the files in a DR test. `hold` and `check` are for
# the other replication methods, and need a client. Source: sqlite.org/wal.html, "Concurrency".
name: sqlite
match:
  files: ['*.db', '*.sqlite*']
setup: |
  # sql FILE: runs the statements on standard input, one on each line
  sql() {
    [ -s "$1" ] || fail "$1 is missing or empty"
    client=$(program sqlite3 python3) || exit
    case $client in
      *sqlite3) "$client" -init /dev/null -batch -bail -cmd '.timeout 5000' "$1" ;;
      *) "$client" -uc 'import sqlite3, sys
  db = sqlite3.connect(sys.argv[1], isolation_level=None)
  for line in sys.stdin:
      for row in db.execute(line): print(row[0])' "$1" ;;
    esac
  }
  quoted() { printf %s "$1" | sed "s/'/''/g"; }
  database() { if [ "$(head -c 15 "$1" | tr -d '\0')" = 'SQLite format 3' ]; then printf '%s\n' "$1"; fi; }
paths: |
  search() { each "$(find "$1" -maxdepth 3 -type f \( -name '*.db' -o -name '*.sqlite*' \) 2>/dev/null | sort)" database; }
  each "$MOUNTS" search
hold: |
  session sql "$(printf '%s\n' "$PATHS" | head -n 1)"
  attach() { send "ATTACH '$(quoted "$1")' AS '$(quoted "$1")';"; }
  each "$(printf '%s\n' "$PATHS" | sed 1d)" attach
  send 'BEGIN IMMEDIATE;'
  # The lock does not prevent a checkpoint, which changes the database file.
  held '^$'
  send 'ROLLBACK;'
fingerprint: |
  # Restored files do not count if the application has opened another database on its PVCs instead.
  if [ "$MODE" = Test ]; then
    open=$(ls -l /proc/[0-9]*/fd 2>/dev/null | sed -n 's/.* -> //p' | grep -F "$MOUNTS" | grep -E '\.(db|sqlite.*)$' || true)
    if [ -n "$open" ] && ! printf '%s\n' "$open" | grep -qxF "$PATHS"; then
      [ -z "$(each "$open" database)" ] || exit 0
    fi
  fi
  tables() {
    statements=$(printf '%s %s\n' "SELECT printf('SELECT count(*) || %Q FROM (SELECT 1 FROM \"%w\" NOT INDEXED LIMIT 1000);', ' table ' || name || ' in $(quoted "$1")', name)" \
      "FROM sqlite_master WHERE type = 'table' AND rootpage > 0 AND name NOT LIKE 'sqlite_%' LIMIT 500;" | sql "$1")
    printf '%s\n' "$statements" | sql "$1"
  }
  # The WAL's index has the number of pages that the file will have after a checkpoint.
  pages() {
    set -- "$1" $(od -An -tu1 -j16 -N2 "$1") $(od -An -tu4 -j20 -N4 "$1-shm" 2>/dev/null || true) 0
    count=$(($(wc -c <"$1") / ($2 * 256 + $3 * 65536)))
    echo "$(($4 > count ? $4 : count)) pages in $1"
  }
  if program sqlite3 python3 >/dev/null 2>&1; then items=tables; else items=pages; fi
  existing() { [ ! -s "$1" ] || $items "$1"; }
  each "$PATHS" existing
check: |
  program sqlite3 python3 >/dev/null 2>&1 ||
    fail 'no mover could check the files. Enable or upgrade the mover in this region and avoid ReadWriteOncePod, or add sqlite3 to the image'
  verify() {
    [ -s "$1" ] || return 0
    result=$(echo 'PRAGMA integrity_check(5);' | sql "$1")
    [ "$result" = ok ] || fail "$1: $result"
  }
  each "$PATHS" verify
