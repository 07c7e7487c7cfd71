# MongoDB.
#
# WiredTiger recovers from an atomic snapshot that includes its journal, so a snapshot needs no lock. A file copy needs
# fsyncLock, which is counted and outlives its connection. The primary is copied last and starts with a bare majority,
# so members with older copies cannot win an election. Starting mongosh costs seconds of CPU, so scripts avoid it.
#
# Sources: MongoDB's "Back Up and Restore with Filesystem Snapshots" and "fsync".
name: mongodb
match:
  processes: [mongod]
  images: [mongo, mongodb, mongodb-community-server, percona-server-mongodb]
  ports: [27017]
setup: |
  client=$(program mongosh mongo)
  # The server's arguments and configuration file, as lines `NAME VALUE`.
  options=$(for pid in $(pids mongod); do tr '\0=' '  ' <"/proc/$pid/cmdline" | sed 's/ --*/\n/g'; done)
  option() { printf '%s\n' "$options" | tr -d "\"'" | sed -nE "s/^ *($1):? +([^ ]+).*/\2/p" | sed -n 1p; }
  file=$(option 'config|f')
  [ ! -r "$file" ] || options=$(printf '%s\n' "$options"; cat "$file")
  port=$(option port)
  port=${port:-$(setting MONGODB_PORT_NUMBER MONGODB_PORT)}
  flags=${MONGODB_CLIENT_EXTRA_FLAGS:-}
  # The connection stays inside the Pod, and a certificate seldom names 127.0.0.1.
  case $flags in
    *AllowInvalid*) ;;
    *--tls* | *--ssl*) flags="$flags --tlsAllowInvalidHostnames" ;;
    *) if printf '%s\n' "$options" | grep -qE '^[^#]*require(TLS|SSL)'; then
      key=$(option 'tlsCertificateKeyFile|certificateKeyFile|sslPEMKeyFile|PEMKeyFile')
      flags="$flags --tls --tlsAllowInvalidCertificates ${key:+--tlsCertificateKeyFile=$key}"
    fi ;;
  esac
  # Percona's operator has no root user, and its backup user has all privileges.
  : "${MONGODB_BACKUP_USER_FILE:=/etc/users-secret/MONGODB_BACKUP_USER}" "${MONGODB_BACKUP_PASSWORD_FILE:=/etc/users-secret/MONGODB_BACKUP_PASSWORD}"
  DB_USER=$(setting MONGO_INITDB_ROOT_USERNAME MONGODB_INITDB_ROOT_USERNAME MONGODB_ROOT_USER MONGODB_INITIAL_PRIMARY_ROOT_USER)
  DB_PASSWORD=$(setting MONGO_INITDB_ROOT_PASSWORD MONGODB_INITDB_ROOT_PASSWORD MONGODB_ROOT_PASSWORD MONGODB_INITIAL_PRIMARY_ROOT_PASSWORD)
  [ -n "$DB_PASSWORD" ] || DB_USER=$(setting MONGODB_BACKUP_USER) DB_PASSWORD=$(setting MONGODB_BACKUP_PASSWORD)
  export DB_USER DB_PASSWORD
  # js CODE [CODE BEFORE THE LOGIN]
  js() {
    output=$(printf '%s\n%s' "$DB_USER" "$DB_PASSWORD" | "$client" --quiet --norc $flags --host 127.0.0.1 --port "${port:-27017}" admin --eval "
      /* The shell of 4.2 cannot read variables, and other processes can read arguments. */
      var login = typeof process === 'undefined' ? cat('/dev/fd/7').split('\\n') : [process.env.DB_USER, process.env.DB_PASSWORD];
      function run(name, command) {
        var result = db.getSiblingDB(name).runCommand(command);
        if (!result.ok) throw new Error(result.errmsg);
        return result;
      }
      function collections() {
        var all = [];
        for (var one of run('admin', { listDatabases: 1, nameOnly: true }).databases)
          if (!['admin', 'config', 'local'].includes(one.name))
            for (var found of db.getSiblingDB(one.name).getCollectionInfos({ type: 'collection' }))
              if (!found.name.startsWith('system.')) all.push({ db: one.name, name: found.name, id: found.info.uuid });
        return all;
      }
      var member = run('admin', { isMaster: 1 });
      ${2:-}
      /* Neither an arbiter nor a member without a configuration has data or users. */
      if (member.arbiterOnly || ('$MODE' === 'Test' && member.isreplicaset)) quit(0);
      if (login[1] && !db.auth(login[0] || 'root', login[1])) quit(1);
      db.getMongo().setReadPref('nearest');
      if (typeof process === 'undefined') db.getMongo()[db.getMongo().setSecondaryOk ? 'setSecondaryOk' : 'setSlaveOk']();
      $1; undefined" 7<&0 </dev/null) || fail "$output"
    printf '%s\n' "$output"
  }
paths: |
  data=$(for pid in $(pids mongod); do ls -l "/proc/$pid/fd" 2>/dev/null | sed -n 's|.* -> \(.*\)/mongod.lock$|\1|p'; done)
  [ -d "$data" ] || data=$(js "print((run('admin', { getCmdLineOpts: 1 }).parsed.storage || {}).dbPath || '/data/db')")
  [ -n "$data" ] || exit 0
  echo "$data"
  if ls "$data"/journal/WiredTigerLog.* >/dev/null 2>&1; then readlink -f "$data/journal"; else needs_lock; fi
# The server syncs its journal at least every 500 ms, so no checkpoint is forced.
flush: |
  sleep 0.5
# One client locks, waits and unlocks. The file `ours` exists from before the lock until the server confirms its release.
hold: |
  [ -w /dev/shm ] && lock=/dev/shm/antipode-mongodb$port || lock=${TMPDIR:-/tmp}/antipode-mongodb$port
  mkdir -p "$lock"
  rm -f "$lock/taken" "$lock/ended"
  : >"$lock/wanted"
  functions="
    var files = typeof process === 'undefined' ? { existsSync: fileExists, writeFileSync: writeFile, unlinkSync: removeFile } : require('fs');
    function unlock() {
      var wasLocked = run('admin', { currentOp: 1, opid: 0 }).fsyncLock;
      if (wasLocked) run('admin', { fsyncUnlock: 1 });
      files.unlinkSync('$lock/ours');
      if (!wasLocked) throw new Error('the lock ended before the copy');
    }"
  locker() {
    trap '' TERM HUP PIPE
    # Its input closes however the script ends, even by SIGKILL.
    exec 6<&0
    { cat <&6; rm -f "$lock/wanted"; } >/dev/null &
    code=0
    (js "$functions
      if (run('admin', { currentOp: 1, opid: 0 }).fsyncLock) throw new Error('another client holds fsyncLock');
      /* This leaves little to flush under the lock. */
      run('admin', { fsync: 1 });
      var slow = run('admin', { currentOp: 1, 'locks.Global': { \$in: ['w', 'W'] },
        \$or: [{ secs_running: { \$gte: 1 } }, { 'transaction.timeOpenMicros': { \$gte: 1e6 } }] }).inprog;
      if (slow.length > 0) throw new Error('no lock was taken, because it would block other clients behind a long write or transaction. See db.currentOp()');
      if (files.existsSync('$lock/wanted')) {
        files.writeFileSync('$lock/ours', '');
        run('admin', { fsync: 1, lock: true, fsyncLockAcquisitionTimeoutMillis: NumberInt('1000') });
        files.writeFileSync('$lock/taken', '');
        var deadline = Date.now() + $MAX_HOLD * 1000;
        while (files.existsSync('$lock/wanted') && Date.now() < deadline) sleep(50);
        unlock();
      }") >/dev/null || code=1
    [ ! -e "$lock/ours" ] || (js "$functions unlock()") >/dev/null || code=1
    : >"$lock/ended"
    wait
    exit $code
  }
  session locker
  client_job=$!
  release() { exec 8>&-; wait $client_job; }
  until [ -e "$lock/taken" ] || [ -e "$lock/ended" ]; do sleep 0.1; done
  # An arbiter's client succeeds without a lock.
  [ ! -e "$lock/ended" ] || { release() { [ ! -e "$lock/ours" ]; }; exec 8>&-; wait $client_job; }
  held
unlock: |
  [ -w /dev/shm ] && lock=/dev/shm/antipode-mongodb$port || lock=${TMPDIR:-/tmp}/antipode-mongodb$port
  rm -f "$lock/wanted"
  [ -e "$lock/ours" ] || exit 0
  # This line counts only if the script then fails or times out.
  echo locked
  (js "if (run('admin', { currentOp: 1, opid: 0 }).fsyncLock) run('admin', { fsyncUnlock: 1 })") ||
    fail 'MongoDB did not confirm that it is unlocked. Run db.fsyncUnlock() in mongosh'
  rm -f "$lock/ours"
health: |
  report=$(js "
    if (member.setName) {
      var set = run('admin', { replSetGetStatus: 1 });
      var own = set.members.find((one) => one.self), primary = set.members.find((one) => one.state === 1);
      print('cluster ' + run('admin', { replSetGetConfig: 1 }).config.settings.replicaSetId);
      print('role ' + (own === primary ? 'primary' : 'replica'));
      if (primary) print('agree primary@' + Number(set.term) + ' ' + primary.name);
      var voters = set.members.filter((one) => [1, 2, 7].includes(one.state)).length;
      if (own.state !== 1 && own.state !== 2) print('unjoined this member is in the state ' + own.stateStr);
      else if (!primary) print('unjoined the replica set has no primary');
      else if (own === primary && (!member.ismaster || voters < set.majorityVoteCount)) print('unjoined the primary cannot commit writes');
      else if (own !== primary && !set.syncSourceHost && !set.syncingTo) print('unjoined this secondary does not replicate');
    }
    if (run('admin', { currentOp: 1, opid: 0 }).fsyncLock) print('problem this member is locked for writes. Unless a backup is running, repeat db.fsyncUnlock() until lockCount is 0')" "
    if (member.isreplicaset) throw new Error('this member is not in the configuration of a replica set. Compare rs.conf() with its host name');
    if (member.arbiterOnly) print('role replica');")
  printf '%s\n' "$report"
  case $report in *'problem '*) fail "${report##*problem }" ;; *'unjoined '*) unjoined "${report##*unjoined }" ;; esac
startFirst: Quorum
fingerprint: |
  js "if ('$MODE' === 'Test' && !member.ismaster && !member.primary) throw new Error('the replica set has no primary');
    for (var one of collections()) {
      var expires = db.getSiblingDB(one.db).getCollection(one.name).getIndexes().some((index) => 'expireAfterSeconds' in index);
      var counted = db.getSiblingDB(one.db).getCollection(one.name).aggregate([{ \$limit: 1000 }, { \$count: 'n' }]).toArray();
      print((expires || counted.length === 0 ? 0 : counted[0].n) + ' collection ' + one.db + '.' + one.name + ' ' + one.id);
    }"
check: |
  js "for (var one of collections())
    if (!run(one.db, { validate: one.name }).valid) throw new Error(one.db + '.' + one.name + ' is damaged')"
