# Runs one script of a database profile in the database's container, and defines the functions that scripts can use.
# Arguments: the script, then the values of MOUNTS, PATHS, MODE, PEERS, POD, SEED and MAX_COPY.
# See docs/design/profile-contract.md.
script=$1 MOUNTS=$2 PATHS=$3 MODE=$4 PEERS=${5:-} POD=${6:-} SEED=${7:-} MAX_COPY=${8:-}

fail() { printf '%s\n' "$*" >&2; exit 1; }

# unjoined TEXT: in the script `health`, fails only because the member lacks its peers. Check everything else first.
unjoined() { echo antipode-unjoined >&5; fail "$@"; }

# redacted TEXT: prints it without credentials, which must not leave the container for the status
redacted() (
  text=$1
  for name in $(env | sed -n 's/^\([A-Za-z_][A-Za-z0-9_]*\)=.*/\1/p' | grep -iE 'PASS|PWD.|.._PWD|SECRET|TOKEN|AUTH$|COOKIE|KEY|UR[IL]$|DSN|CTL_USER'); do
    secret=$(setting "${name%_FILE}") clean=
    case $secret in '' | yes | no | true | false) continue ;; esac
    while [ "${text#*"$secret"}" != "$text" ]; do
      clean="$clean${text%%"$secret"*}***" text=${text#*"$secret"}
    done
    text=$clean$text
  done
  printf '%s\n' "$text"
)

# warn TEXT: reports a warning in the status of the PVC, without failing
warn() { printf 'antipode-warning %s\n' "$(redacted "$*")" >&5; }

# needs_lock: in the script `paths`, requests `hold` even for an atomic snapshot
needs_lock() { echo antipode-needs-lock >&5; }

# offer_local_copy: in the script `paths`, requests `backup` with MODE=Local before `hold`, which runs only if that fails
offer_local_copy() { echo antipode-local-copy >&5; }

# require_visible_limit: fails unless `df` shows how much the current folder, a mount point, can take. ext4 and XFS show a
# project's quota there, but not a user's or a group's. File servers, Btrfs and ZFS can have any quota without showing it.
require_visible_limit() {
  mounted=$(cat /proc/mounts | grep -F " $(pwd -P) " | tail -n 1 | cut -d ' ' -f 3,4)
  case $mounted in
    *usrquota* | *usrjquota* | *grpquota* | *grpjquota*) fail 'the PVC has user or group quotas, which df does not show' ;;
    'ext4 '* | 'xfs '*) ;;
    *) fail "the PVC is not on ext4 or XFS, so it may have a quota that df does not show" ;;
  esac
}

# report_other_files PATHS: in the script `paths`, reports whether the PVCs have files outside these paths, apart from
# hidden ones such as a shell's history. A folder that cannot be listed counts as such a file.
report_other_files() (
  IFS='
' own=$1
  set -f -- -name lost+found
  for path in $own; do set -- "$@" -o -path "$path"; done
  other=$(find $MOUNTS \( "$@" \) -prune -o -type f ! -name '.*' -print 2>&1 | head -n 1)
  [ -z "$other" ] || echo antipode-other-files >&5
)

# setting NAME...: prints the first variable that is set, or the content of the file in NAME_FILE
setting() (
  for name; do
    eval "value=\${$name:-} file=\${${name}_FILE:-}"
    # For a Service NAME, Kubernetes sets NAME_PORT to a URL.
    case $name=$value in *_PORT=*://*) continue ;; esac
    if [ -z "$value" ] && [ -r "$file" ]; then value=$(cat "$file"); fi
    if [ -n "$value" ]; then printf %s "$value"; break; fi
  done
)

# arguments: prints the container's command and arguments from the Pod's spec. At first it prints nothing, and if the
# script then fails, it is run again. Not for `hold`.
arguments() { if IFS= read -r words; then printf '%s\n' "$words"; else echo antipode-needs-arguments >&5; fi; }

# program NAME...: prints the first of these programs that the container has
program() (
  for name; do command -v "$name" && exit; done
  (fail "the container has none of these programs: $*") || exit 127
)

# pids NAME...: prints the IDs of the processes with these names
pids() (
  for process in /proc/[0-9]*; do
    { read -r actual <"$process/comm"; } 2>/dev/null || continue
    for name; do [ "$actual" != "$name" ] || echo "${process#/proc/}"; done
  done
)

# each LINES COMMAND...: runs the command with each line as its last argument
each() (
  lines=$1; shift
  printf '%s\n' "$lines" | while IFS= read -r line; do [ -z "$line" ] || "$@" "$line" </dev/null; done
)

# session CLIENT...: starts an SQL client that stays connected until the script ends
session() {
  pipes=$(mktemp -d /dev/shm/antipode.XXXXXX 2>/dev/null || mktemp -d)
  mkfifo "$pipes/in" "$pipes/out"
  "$@" <"$pipes/in" >"$pipes/out" &
  exec 8>"$pipes/in" 9<"$pipes/out"
  rm -r "$pipes"
}

# send SQL: runs statements in the session, and sets `reply` to the last line that they print
send() {
  printf '%s\n' "$1" "SELECT 'antipode-done';" >&8
  while IFS= read -r line <&9; do
    [ "$line" != antipode-done ] || return 0
    reply=$line
  done
  fail 'the database session has ended'
}

file_times() { find -H "$1" -type f -exec stat -c '%y %s %n' {} + 2>/dev/null || true; }
file_state() { each "$PATHS" file_times | grep -Ev "$1" | sort; }

# held [PATTERN]: reports that the lock is taken, and waits until the copy ends. With a pattern and without a snapshot,
# it fails if a file in PATHS that does not match the pattern changes during the copy.
held() {
  if [ "$MODE" != Files ] || [ $# = 0 ]; then echo antipode-held; cat >/dev/null; return; fi
  before=$(file_state "$1") tries=0
  [ -n "$before" ] || fail "cannot list the files in $PATHS with find and stat"
  while sleep 1; now=$(file_state "$1"); [ "$now" != "$before" ]; do
    before=$now tries=$((tries + 1))
    [ $tries -lt 15 ] || fail 'the data files keep changing although writes are paused'
  done
  echo antipode-held
  cat >/dev/null
  now=$(file_state "$1")
  [ "$now" = "$before" ] ||
    fail "a file changed during the copy: $(printf '%s\n' "$before" "$now" | sort | uniq -u | sed -n '1s/^[^/]*//p')"
}

# A script redefines this function to undo something, however the script ends. No deadline ends it.
release() { :; }

# This shell must outlive the script: PostgreSQL as PID 1 restarts if it inherits a process that then fails.
trap : TERM
exec 5>&1
errors=$(
  exec 2>&1 >&5
  trap 'code=$?; trap "" TERM HUP INT; set +e
    release || { code=1; echo "release failed, so the database may still be locked" >&2; }
    trap : TERM; exec 8>&-; until wait; do :; done; exit $code' EXIT
  trap 'exit 1' TERM HUP INT
  set -e
  eval "$script"
)
code=$?
[ $code != 0 ] || exit 0
# A client that is missing, too old or not admitted says nothing about the server's health.
unusable='^exit 12[67]$|ReferenceError|wire version|(unknown|unrecogni[sz]ed) (option|flag)|access denied|authentication failed|requires authentication|not authorized|no password supplied|pg_hba.conf|role ".*" does not exist|NOAUTH|WRONGPASS'
if printf 'exit %s\n%s\n' $code "$errors" | grep -qiE "$unusable"; then printf '\nantipode-cannot-check\n'; fi
redacted "${errors:-no error message}" >&2
exit $code
