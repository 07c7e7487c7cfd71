#!/bin/bash
# Answers one request of the replicator contract on standard output. It runs in the region that the request concerns.
# LOCAL and PEER are the connection strings of this region's server and of the other one.
set -euo pipefail
shopt -s inherit_errexit

# Runs exists, demote, promote or rebuild for this region's server. Replace it to use a cloud's API.
provider() {
  ssh -n -i /ssh/key -o UserKnownHostsFile=/ssh/known_hosts -o BatchMode=yes -o ConnectTimeout=5 "$SSH_TARGET" "$1"
}

field() { jq -r --arg name "$1" '.[$name] // empty' <<<"$ANTIPODE_REQUEST"; }
# sql SERVER QUERY [-v NAME=VALUE]...
sql() { PGCONNECT_TIMEOUT=5 timeout 15 psql -XAtqw -v ON_ERROR_STOP=1 -d "$1" "${@:3}" <<<"$2"; }
holds() { [ "$(sql "$@")" = t ]; }
role_of() { sql "$1" "SELECT CASE WHEN pg_is_in_recovery() THEN 'Replica' ELSE 'Primary' END"; }
epoch_of() { sql "$1" 'SELECT coalesce(max(epoch), 0) FROM antipode.promotions'; }

# answer STATE MESSAGE [--arg NAME VALUE]...
answer() {
  jq -cn --arg state "$1" --arg message "${2:0:200}" "${@:3}" '$ARGS.named'
  exit 0
}

# within SECONDS COMMAND...
within() {
  local end=$((SECONDS + $1))
  until "${@:2}"; do
    ((SECONDS < end)) || return 1
    sleep 0.5
  done
}

# WAL positions of diverged servers can be equal. A random row that arrives proves that the history is the same.
write_heartbeat() {
  sql "$1" "SET synchronous_commit = local;
    DELETE FROM antipode.heartbeats WHERE at < now() - interval '1 day';
    INSERT INTO antipode.heartbeats DEFAULT VALUES RETURNING id"
}
has_heartbeat() { holds "$LOCAL" "SELECT true FROM antipode.heartbeats WHERE id = :'id'" -v id="$1"; }
newest_heartbeat() { sql "$LOCAL" 'SELECT id FROM antipode.heartbeats ORDER BY at DESC LIMIT 1'; }
is_streaming() { holds "$LOCAL" "SELECT status = 'streaming' FROM pg_stat_wal_receiver"; }

# Prints the lag in seconds by the primary's clock, or nothing if it is unknown.
measure_lag() {
  local sent
  sent=$(write_heartbeat "$PEER")
  if within 10 has_heartbeat "$sent"; then
    echo 0
  elif is_streaming; then
    sql "$PEER" "SELECT ceil(extract(epoch FROM now() - at)) FROM antipode.heartbeats
      WHERE id::text = :'id' AND at < now()" -v id="$(newest_heartbeat)"
  fi
}

on_status() {
  [ "$role" = Replica ] || answer Done 'the server is not a replica' --arg role "$role"
  local lag
  lag=$(measure_lag)
  [ -n "$lag" ] || answer Working "the replica does not receive the primary's writes: check its log, and rebuild it if it has diverged or lacks WAL"
  answer Done 'streaming from the primary' --arg role Replica --argjson lagSeconds "$lag"
}

on_verify() {
  [ "$role" = Replica ] || answer Refused 'the server is not a replica'
  [ "$(provider exists)" = yes ]
  on_status
}

on_prepare() {
  if [ "$role" != Replica ]; then
    local peer_epoch progress
    peer_epoch=$(epoch_of "$PEER")
    [ "$(role_of "$PEER")" = Primary ] || answer Working 'the other server is not a primary'
    [ "$role" = None ] || ((peer_epoch > last_epoch)) ||
      answer Refused 'both servers are primaries, and the other one has no later promotion: rebuild the outdated one manually'
    progress=$(provider rebuild)
    within 30 is_streaming || answer Working "rebuilding the replica. $progress"
  fi
  answer Done 'the server is a replica' --arg role Replica
}

on_demote() {
  [ "$role" != Primary ] || write_heartbeat "$LOCAL" >/dev/null
  provider demote >&2
  holds "$LOCAL" "SELECT current_setting('transaction_read_only')::bool" || answer Working 'the server still accepts writes'
  local heartbeat position
  heartbeat=$(newest_heartbeat)
  position=$(sql "$LOCAL" 'SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END')
  answer Done "read-only at $position" --arg role None --arg token "$heartbeat@$position"
}

has_last_write() {
  has_heartbeat "${token%@*}" &&
    holds "$LOCAL" "SELECT NOT pg_is_in_recovery() OR pg_last_wal_replay_lsn() >= :'position'" -v position="${token#*@}"
}

on_promote() {
  [ "$role" != None ] || answer Refused 'there is no replica to promote'
  [ -z "$token" ] || within 10 has_last_write || answer Working "the replica lacks the primary's last writes"
  provider promote >&2
  # This also shows that the server accepts writes.
  sql "$LOCAL" "INSERT INTO antipode.promotions VALUES (:'epoch') ON CONFLICT DO NOTHING" -v epoch="$epoch"
  answer Done 'the server accepts writes' --arg role Primary
}

# After a command has failed, Antipode shows its error and repeats the request.
errors=$(mktemp)
exec 2>>"$errors"
trap 'code=$? text=$(tail -n 3 "$errors"); rm "$errors"; ((code == 0)) || answer Working "$text"' EXIT

verb=$(field verb) epoch=$(field epoch) token=$(field token) last_epoch=0
if role=$(role_of "$LOCAL"); then
  last_epoch=$(epoch_of "$LOCAL")
else
  # A server that is only down must not be replaced.
  [ "$(provider exists)" = no ]
  role=None
fi
case $verb in
  status | verify) ;;
  prepare | demote | promote) [ "$epoch" -ge "$last_epoch" ] || answer Refused "a later move (epoch $last_epoch) has changed the roles" ;;
  *) answer Refused "unknown verb $verb" ;;
esac
"on_$verb"
