/**
 * Applications with real database servers, built with the mechanisms of popular charts: StatefulSets behind a headless
 * Service, member names from the downward API, passwords in variables or files, and servers that run as PID 1.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export const IMAGE = 'localhost/antipode-kind/applications:1';
const PASSWORD = 'correct-horse';
const WEB = readFileSync(join(import.meta.dirname, 'web.py'), 'utf8');

interface Server {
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
}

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
  mysql: {
    port: 3306,
    env: { MARIADB_ROOT_PASSWORD: PASSWORD },
    script: `
      options="--no-defaults --datadir=$DATA --innodb-log-file-size=8M --skip-name-resolve"
      [ -d $DATA/mysql ] || mariadb-install-db $options --skip-test-db
      echo "CREATE DATABASE IF NOT EXISTS app;
        GRANT ALL ON *.* TO root@'%' IDENTIFIED BY '$MARIADB_ROOT_PASSWORD';" >/tmp/init.sql
      exec mariadbd $options --socket=/tmp/mysqld.sock --init-file=/tmp/init.sql`,
  },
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
} satisfies Record<string, Server>;

export const BLOG: Server = { ...SERVERS.sqlite, env: { WEB, DB_HOST: 'db', DB_PASSWORD: PASSWORD } };

export interface Application extends Server {
  /** The name of its namespace and its scenario. */
  readonly name: string;
  readonly profile: keyof typeof SERVERS;
  readonly hasSnapshots: boolean;
  readonly nodePort: number;
}

export const APPLICATIONS: readonly Application[] = [
  ...(['rabbitmq', 'etcd', 'mysql', 'postgresql', 'redis', 'mongodb', 'sqlite'] as const).map((profile) => ({
    name: profile,
    profile,
    hasSnapshots: true,
  })),
  ...(['postgresql', 'mysql', 'sqlite'] as const).map((profile) => ({
    name: `${profile}-local`,
    profile,
    hasSnapshots: false,
  })),
].map((one, index) => ({ ...one, ...SERVERS[one.profile], nodePort: 30_201 + index }));

const fromField = (name: string, fieldPath: string) => ({ name, valueFrom: { fieldRef: { fieldPath } } });

export function statefulSet(
  name: string,
  server: Server,
  application: Pick<Application, 'name' | 'hasSnapshots'>,
): readonly object[] {
  const { port, replicas = 1, isParallel, env, derivedEnv, script, sidecar } = server;
  const [metadata, labels] = [{ name, namespace: application.name }, { app: name }];
  const variables = { HOME: '/tmp', DOMAIN: `${name}.$(NAMESPACE).svc.cluster.local`, ...derivedEnv };
  const container = (containerName: string, text: string) => ({
    name: containerName,
    image: IMAGE,
    command: ['sh', '-ec', text],
    envFrom: [{ secretRef: { name } }],
    env: [
      { name: 'DATA', value: '/data/current' },
      fromField('POD', 'metadata.name'),
      fromField('NAMESPACE', 'metadata.namespace'),
      ...Object.entries(variables).map(([key, value]) => ({ name: key, value })),
    ],
    resources: { requests: { cpu: '20m' } },
    volumeMounts: [
      { name: 'data', mountPath: '/data' },
      { name: 'secrets', mountPath: '/secrets' },
    ],
  });
  const pod = {
    terminationGracePeriodSeconds: port === BLOG.port ? 1 : 20,
    securityContext: { runAsUser: 65_534, runAsGroup: 65_534 },
    initContainers: [{ ...container('permissions', 'chown 65534 /data'), securityContext: { runAsUser: 0 } }],
    containers: [
      {
        ...container('server', script),
        readinessProbe: { tcpSocket: { port }, periodSeconds: 3, timeoutSeconds: 10 },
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
        template: { metadata: { labels }, spec: pod },
        volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: pvc }],
      },
    },
  ];
}

export function objectsOf(application: Application): readonly object[] {
  const { name, profile, nodePort } = application;
  const [app, port] = profile === 'mysql' ? ['web', BLOG.port] : ['db', application.port];
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name } },
    ...statefulSet('db', application, application),
    ...(app === 'web' ? statefulSet(app, BLOG, application) : []),
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'public', namespace: name },
      spec: { type: 'NodePort', selector: { app }, ports: [{ port, nodePort }] },
    },
  ];
}
