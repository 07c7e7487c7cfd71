name: mongodb
match:
  processes: [mongod]
  images: [mongo, mongodb, mongodb-community-server, percona-server-mongodb]
  ports: [27017]
setup: |
  client=$(program mongosh mongo)
  port=$(setting MONGODB_PORT_NUMBER)
  DB_USER=$(setting MONGO_INITDB_ROOT_USERNAME MONGODB_INITDB_ROOT_USERNAME MONGODB_ROOT_USER MONGODB_INITIAL_PRIMARY_ROOT_USER)
  DB_PASSWORD=$(setting MONGO_INITDB_ROOT_PASSWORD MONGODB_INITDB_ROOT_PASSWORD MONGODB_ROOT_PASSWORD MONGODB_INITIAL_PRIMARY_ROOT_PASSWORD)
  export DB_USER DB_PASSWORD
  js() {
    output=$("$client" --quiet --norc --host 127.0.0.1 --port "${port:-27017}" admin --eval "
      function env(name) { return typeof process === 'undefined' ? _getEnv(name) : process.env[name]; }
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
      /* Neither an arbiter nor a member without a configuration has data or users. */
      if (member.arbiterOnly || ('$MODE' === 'Test' && member.isreplicaset)) quit(0);
      if (env('DB_PASSWORD') && !db.auth(env('DB_USER') || 'root', env('DB_PASSWORD'))) quit(1);
      db.getMongo().setReadPref('nearest');
      if (typeof process === 'undefined') db.getMongo().setSlaveOk();
      $1; undefined" </dev/null) || fail "$output"
    printf '%s\n' "$output"
  }
paths: |
  js "print((run('admin', { getCmdLineOpts: 1 }).parsed.storage || {}).dbPath || '/data/db')"
flush: |
  js "run('admin', { fsync: 1 })"
hold: |
  # This lock outlives its connection.
  release() { (js "run('admin', { fsyncUnlock: 1 })"); }
  js "run('admin', { fsync: 1, lock: true })"
  held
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
