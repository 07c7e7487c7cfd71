/**
 * Applications with real database servers, built with the mechanisms of popular charts: StatefulSets behind a headless
 * Service, member names from the downward API, passwords in variables or files, and servers that run as PID 1.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export const IMAGE = 'localhost/antipode-kind/applications:2';
/** Only PostgreSQL and MariaDB, with mariadb-backup. */
export const SQL_IMAGE = 'localhost/antipode-kind/sql:2';
const PASSWORD = 'correct-horse';
const WEB = readFileSync(join(import.meta.dirname, 'web.py'), 'utf8');

interface Server {
  /** @default IMAGE */
  readonly image?: string;
  readonly port: number;
  readonly replicas?: number;
  readonly isParallel?: true;
  /** Reaches the container through a Secret, which is also mounted at /secrets. */
  readonly env: Readonly<Record<string, string>>;
  /** Variables that refer to others. */
  readonly derivedEnv?: Readonly<Record<string, string>>;
  /** Starts the server on the folder `$DATA`. */
  readonly script: string;
  readonly sidecar?: string;
  /** Runs in the first Pod after the installation, until it succeeds. */
  readonly initialise?: string;
  /** Runs in the first Pod between a capture and its restore in place. */
  readonly mistake?: string;
  /** @default a connection to `port` */
  readonly readiness?: object;
  /** It elects a leader through the Kubernetes API, in the Endpoints of the Service `public`. */
  readonly isPatroni?: true;
}

const MARIADB = {
  port: 3306,
  env: { MARIADB_ROOT_PASSWORD: PASSWORD },
  script: `
      options="--no-defaults --datadir=$DATA --innodb-log-file-size=8M --skip-name-resolve"
      [ -d $DATA/mysql ] || mariadb-install-db $options --skip-test-db
      echo "CREATE DATABASE IF NOT EXISTS app;
        GRANT ALL ON *.* TO root@'%' IDENTIFIED BY '$MARIADB_ROOT_PASSWORD';" >/tmp/init.sql
      exec mariadbd $options --socket=/tmp/mysqld.sock --init-file=/tmp/init.sql`,
};

export const SERVERS = {
  postgresql: {
    port: 5432,
    env: { POSTGRES_USER: 'app', POSTGRES_PASSWORD_FILE: '/secrets/password' },
    script: `
      if [ ! -s $DATA/PG_VERSION ]; then
        initdb -D $DATA -U app --pwfile=/secrets/password --auth=scram-sha-256 --data-checksums --no-sync
        echo 'host all all all scram-sha-256' >>$DATA/pg_hba.conf
      fi
      chmod 700 $DATA
      exec postgres -D $DATA -c 'listen_addresses=*' -c unix_socket_directories=/tmp`,
  },
  mysql: MARIADB,
  // Without the web application in front of it.
  mariadb: MARIADB,
  redis: {
    port: 6379,
    replicas: 2,
    env: { REDIS_PASSWORD: PASSWORD },
    script: `
      mkdir -p $DATA
      [ $POD = db-0 ] || follow="--replicaof db-0.$DOMAIN 6379"
      exec redis-server --dir $DATA --save '900 1' --requirepass $REDIS_PASSWORD --masterauth $REDIS_PASSWORD $follow`,
    sidecar: `
      until getent hosts db-0.$DOMAIN; do sleep 1; done
      printf 'sentinel %s\\n' 'resolve-hostnames yes' "monitor main db-0.$DOMAIN 6379 2" "auth-pass main $REDIS_PASSWORD" >/data/sentinel.conf
      exec redis-server /data/sentinel.conf --sentinel`,
  },
  mongodb: {
    port: 27_017,
    replicas: 3,
    env: { MONGODB_ROOT_PASSWORD: PASSWORD },
    script: `
      mkdir -p $DATA
      (umask 077; echo replicasetkey >/tmp/key)
      until getent hosts $POD.$DOMAIN; do sleep 1; done
      exec mongod --dbpath $DATA --replSet main --bind_ip_all --keyFile /tmp/key --oplogSize 50 --quiet \\
        --wiredTigerEngineConfigString 'log=(file_max=2MB,prealloc=false)' --setParameter diagnosticDataCollectionEnabled=false`,
    initialise: `mongo admin --eval "
      rs.initiate({ _id: 'main', members: [0, 1, 2].map((n) => ({ _id: n, host: 'db-' + n + '.$DOMAIN' })) });
      db.createUser({ user: 'root', pwd: '$MONGODB_ROOT_PASSWORD', roles: ['root'] })"`,
  },
  etcd: {
    port: 2379,
    replicas: 3,
    isParallel: true,
    env: { ETCD_LISTEN_CLIENT_URLS: 'http://0.0.0.0:2379', ETCD_LISTEN_PEER_URLS: 'http://0.0.0.0:2380' },
    derivedEnv: {
      ETCD_ADVERTISE_CLIENT_URLS: 'http://$(POD).$(DOMAIN):2379',
      ETCD_INITIAL_ADVERTISE_PEER_URLS: 'http://$(POD).$(DOMAIN):2380',
      ETCD_INITIAL_CLUSTER: [0, 1, 2].map((n) => `db-${n}=http://db-${n}.$(DOMAIN):2380`).join(','),
    },
    script: 'exec etcd --name $POD --data-dir $DATA --heartbeat-interval 500 --election-timeout 5000',
  },
  rabbitmq: {
    port: 5672,
    replicas: 2,
    env: {
      RABBITMQ_USE_LONGNAME: 'true',
      RABBITMQ_LOGS: '-',
      RABBITMQ_SCHEDULER_BIND_TYPE: 'u',
      RABBITMQ_LOG_BASE: '/tmp',
      RABBITMQ_CONFIG_FILE: '/tmp/rabbitmq.conf',
      RABBITMQ_ENABLED_PLUGINS_FILE: '/tmp/plugins',
      ERL_MAX_PORTS: '4096',
      ERL_FLAGS: '+S 1 +sbwt none +sbwtdcpu none +sbwtdio none',
    },
    derivedEnv: { RABBITMQ_NODENAME: 'rabbit@$(POD).$(DOMAIN)', RABBITMQ_MNESIA_BASE: '$(DATA)' },
    script: `
      (umask 077; printf cookie >$HOME/.erlang.cookie)
      printf '%s\\n' 'default_user = app' "default_pass = $password" >/tmp/rabbitmq.conf
      [ $POD = db-0 ] || printf "cluster_formation.classic_config.nodes.%s = rabbit@db-%s.$DOMAIN\\n" 1 0 2 1 >>/tmp/rabbitmq.conf
      exec rabbitmq-server`,
  },
  sqlite: { port: 8080, env: { WEB }, script: 'exec python3 -c "$WEB"' },
  patroni: {
    port: 5432,
    replicas: 2,
    isPatroni: true,
    env: {
      PATRONI_SCOPE: 'public',
      PATRONI_KUBERNETES_LABELS: '{app: db}',
      PATRONI_KUBERNETES_USE_ENDPOINTS: 'true',
      PATRONI_SUPERUSER_USERNAME: 'app',
      PATRONI_SUPERUSER_PASSWORD: PASSWORD,
      PATRONI_REPLICATION_USERNAME: 'standby',
      PATRONI_REPLICATION_PASSWORD: PASSWORD,
    },
    derivedEnv: { PATRONI_NAME: '$(POD)', PATRONI_KUBERNETES_POD_IP: '$(POD_IP)' },
    script: `
      echo "
      restapi: { listen: '0.0.0.0:8008', connect_address: '$POD_IP:8008' }
      postgresql:
        data_dir: $DATA
        listen: 0.0.0.0:5432
        connect_address: $POD_IP:5432
        basebackup: { checkpoint: fast }
        parameters: { unix_socket_directories: /tmp, shared_buffers: 16MB }
        pg_hba: [local all all md5, host all all all md5, host replication all all md5]
      bootstrap:
        initdb: [data-checksums, no-sync, wal-segsize: '1']
        dcs: { ttl: 60, retry_timeout: 20, postgresql: { use_pg_rewind: true } }" >/tmp/patroni.yml
      exec python3 -m patroni /tmp/patroni.yml`,
    readiness: { httpGet: { port: 8008, path: '/readiness' } },
    // The recorded position of the leader gets more than maximum_lag_on_failover ahead of the copy.
    mistake: `PGPASSWORD=$password psql -h public -U app postgres -c 'CREATE TABLE junk AS SELECT generate_series(1, 100000)'`,
  },
  galera: {
    port: 3306,
    replicas: 3,
    env: { MARIADB_ROOT_PASSWORD: PASSWORD },
    script: `
      printf '%s\\n' '[mysqld]' datadir=$DATA socket=/tmp/mysqld.sock skip-name-resolve innodb_log_file_size=8M \\
        innodb_buffer_pool_size=32M innodb_flush_log_at_trx_commit=0 binlog_format=ROW wsrep_on=ON wsrep_node_address=$POD_IP \\
        wsrep_provider=/usr/lib/galera/libgalera_smm.so wsrep_cluster_address=gcomm://db-0.$DOMAIN,db-1.$DOMAIN,db-2.$DOMAIN \\
        'wsrep_provider_options="gcache.size=4M;evs.suspect_timeout=PT30S;evs.inactive_timeout=PT60S"' >/tmp/my.cnf
      mkdir -p $DATA
      if [ $POD = db-0 ] && [ ! -d $DATA/mysql ]; then
        mariadb-install-db --defaults-file=/tmp/my.cnf --wsrep-on=OFF --skip-test-db
        printf '%s;\\n' 'FLUSH PRIVILEGES' 'CREATE DATABASE app' "GRANT ALL ON *.* TO root@'%' IDENTIFIED BY '$password'" |
          mariadbd --defaults-file=/tmp/my.cnf --wsrep-on=OFF --bootstrap
        bootstrap=--wsrep-new-cluster
      elif [ -d $DATA/mysql ] && grep -qs 'safe_to_bootstrap: 1' $DATA/grastate.dat; then
        bootstrap=--wsrep-new-cluster
      fi
      exec mariadbd --defaults-file=/tmp/my.cnf $bootstrap`,
    readiness: {
      exec: {
        command: [
          'sh',
          '-c',
          `mariadb -h 127.0.0.1 -uroot -p$password -e "SHOW STATUS LIKE 'wsrep_local_state_comment'" | grep -w Synced`,
        ],
      },
    },
  },
  // Its members know each other by Pod IP, and are ready even while the cluster is down.
  'redis-cluster': {
    port: 6379,
    replicas: 3,
    isParallel: true,
    env: { REDIS_PASSWORD: PASSWORD },
    script: `
      mkdir -p $DATA
      exec redis-server --dir $DATA --cluster-enabled yes --appendonly yes --requirepass $REDIS_PASSWORD`,
    initialise: `
      export REDISCLI_AUTH=$REDIS_PASSWORD
      redis-cli cluster info | grep cluster_state:ok || redis-cli --cluster-yes --cluster create \\
        $(getent hosts db-0.$DOMAIN db-1.$DOMAIN db-2.$DOMAIN | sed 's/ .*/:6379/')`,
  },
} satisfies Record<string, Server>;

export const BLOG: Server = { ...SERVERS.sqlite, env: { WEB, DB_HOST: 'db', DB_PASSWORD: PASSWORD } };

type Engine = keyof typeof SERVERS;

export interface Application extends Server {
  /** The name of its namespace and its scenario. */
  readonly name: string;
  readonly engine: Engine;
  readonly profile: string;
  /** Its members are compared with each other, and restored in place. */
  readonly isCompared: boolean;
  readonly hasSnapshots: boolean;
  readonly nodePort: number;
}

/** The profiles of the clusters whose members are compared. Every other engine is named after its profile. */
const COMPARED: Partial<Record<Engine, string>> = {
  patroni: 'postgresql',
  galera: 'mysql',
  'redis-cluster': 'redis',
  etcd: 'etcd',
};

export const APPLICATIONS: readonly Application[] = [
  ...(
    [
      'patroni',
      'galera',
      'redis-cluster',
      'etcd',
      'rabbitmq',
      'mysql',
      'postgresql',
      'redis',
      'mongodb',
      'sqlite',
    ] as const
  ).map((engine) => ({
    name: engine,
    engine,
    hasSnapshots: true,
  })),
  ...(['postgresql', 'mysql', 'sqlite'] as const).map((engine) => ({
    name: `${engine}-local`,
    engine,
    hasSnapshots: false,
  })),
].map((one, index) => ({
  ...one,
  ...SERVERS[one.engine],
  profile: COMPARED[one.engine] ?? one.engine,
  isCompared: one.engine in COMPARED,
  nodePort: 30_201 + index,
}));

const fromField = (name: string, fieldPath: string) => ({ name, valueFrom: { fieldRef: { fieldPath } } });

export function statefulSet(
  name: string,
  server: Server,
  application: Pick<Application, 'name' | 'hasSnapshots'>,
): readonly object[] {
  const { port, replicas = 1, isParallel, env, derivedEnv, script, sidecar } = server;
  const { isPatroni, readiness = { tcpSocket: { port } } } = server;
  const [metadata, labels] = [{ name, namespace: application.name }, { app: name }];
  const variables = { HOME: '/tmp', DOMAIN: `${name}.$(NAMESPACE).svc.cluster.local`, ...derivedEnv };
  const container = (containerName: string, text: string) => ({
    name: containerName,
    image: server.image ?? IMAGE,
    command: ['sh', '-ec', text],
    envFrom: [{ secretRef: { name } }],
    env: [
      { name: 'DATA', value: '/data/current' },
      fromField('POD', 'metadata.name'),
      fromField('POD_IP', 'status.podIP'),
      fromField('NAMESPACE', 'metadata.namespace'),
      ...(isPatroni ? [fromField('PATRONI_KUBERNETES_NAMESPACE', 'metadata.namespace')] : []),
      ...Object.entries(variables).map(([key, value]) => ({ name: key, value })),
    ],
    resources: { requests: { cpu: '20m' } },
    volumeMounts: [
      { name: 'data', mountPath: '/data' },
      { name: 'secrets', mountPath: '/secrets' },
    ],
  });
  const pod = {
    ...(isPatroni && { serviceAccountName: 'patroni' }),
    terminationGracePeriodSeconds: port === BLOG.port ? 1 : 20,
    securityContext: { runAsUser: 65_534, runAsGroup: 65_534 },
    initContainers: [{ ...container('permissions', 'chown 65534 /data'), securityContext: { runAsUser: 0 } }],
    containers: [
      {
        ...container('server', script),
        readinessProbe: { ...readiness, periodSeconds: 3, timeoutSeconds: 10 },
      },
      ...(sidecar === undefined ? [] : [container('sidecar', sidecar)]),
    ],
    volumes: [{ name: 'secrets', secret: { secretName: name } }],
  };
  const pvc = {
    accessModes: ['ReadWriteOnce'],
    storageClassName: application.hasSnapshots ? 'csi-lab' : 'local-path',
    resources: { requests: { storage: '1Gi' } },
  };
  return [
    { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { ...env, password: PASSWORD } },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { clusterIP: 'None', publishNotReadyAddresses: true, selector: labels, ports: [{ port }] },
    },
    {
      apiVersion: 'apps/v1',
      kind: 'StatefulSet',
      metadata,
      spec: {
        serviceName: name,
        replicas,
        podManagementPolicy: isParallel ? 'Parallel' : 'OrderedReady',
        selector: { matchLabels: labels },
        template: {
          metadata: { labels: { ...labels, ...(isPatroni && { 'cluster-name': 'public' }) } },
          spec: pod,
        },
        volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: pvc }],
      },
    },
  ];
}

function patroniAccess(namespace: string): readonly object[] {
  const [apiGroup, metadata] = ['rbac.authorization.k8s.io', { name: 'patroni', namespace }];
  const verbs = ['get', 'list', 'watch', 'patch', 'update'];
  const rules = [
    { apiGroups: [''], resources: ['pods'], verbs },
    { apiGroups: [''], resources: ['endpoints'], verbs: [...verbs, 'create'] },
    { apiGroups: [''], resources: ['services'], verbs: ['create'] },
  ];
  return [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
    { apiVersion: `${apiGroup}/v1`, kind: 'Role', metadata, rules },
    {
      apiVersion: `${apiGroup}/v1`,
      kind: 'RoleBinding',
      metadata,
      roleRef: { apiGroup, kind: 'Role', name: metadata.name },
      subjects: [{ kind: 'ServiceAccount', ...metadata }],
    },
  ];
}

export function objectsOf(application: Application): readonly object[] {
  const { name, engine, nodePort, isPatroni } = application;
  const [app, port] = engine === 'mysql' ? ['web', BLOG.port] : ['db', application.port];
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name } },
    ...(isPatroni ? patroniAccess(name) : []),
    ...statefulSet('db', application, application),
    ...(app === 'web' ? statefulSet(app, BLOG, application) : []),
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'public', namespace: name },
      spec: { type: 'NodePort', ...(!isPatroni && { selector: { app } }), ports: [{ port, nodePort }] },
    },
  ];
}
