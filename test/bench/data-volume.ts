/** One volume with its own scenario on the kind clusters, and what is measured of it. */
import { waitFor } from '../../hack/harness/wait.ts';
import { s3Endpoint } from '../../hack/kind/clusters.ts';
import type { Cluster, Clusters } from '../../hack/lab/types.ts';
import { type DRScenarioStatus, drScenarioStatus } from '../../src/api/v1alpha1/dr-scenario.ts';
import type { MethodName } from '../../src/api/v1alpha1/dr-scenario-volumes.ts';

export interface Load {
  /** Of the namespace and the scenario. */
  readonly name: string;
  readonly method: MethodName;
  readonly storageClass: string;
  readonly files: number;
  readonly fileBytes: number;
  /** @default all in the top directory */
  readonly filesPerFolder?: number;
  /** @default 1m */
  readonly rpo?: string;
  /** Only `LiveFiles`, the default, accepts live copies. */
  readonly content?: 'LiveFiles' | 'Files' | 'PostgreSQL';
  /** How many more PVCs the Pod has, below /more. */
  readonly moreClaims?: number;
}

const API = 'antipode.dev/v1alpha1';
const HOUR = 3600;

const apply = (cluster: Cluster, ...items: object[]) =>
  cluster.kubectl(['apply', '-f', '-'], { input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }) });

const POSTGRESQL = {
  command: ['database'],
  env: Object.entries({ PGUSER: 'postgres', PGPASSWORD: 'rows', PGHOST: '127.0.0.1' }).map(
    ([name, value]) => ({ name, value }),
  ),
  readinessProbe: { exec: { command: ['pg_isready'] }, periodSeconds: 3, timeoutSeconds: 10 },
  workingDir: '/data',
  volumeMounts: [{ name: 'files', mountPath: '/data' }],
};

/** The WAL takes about as much space as the rows. */
const loadRows = (bytes: number): string =>
  `psql -v ON_ERROR_STOP=1 -c "create table items as select n, (select string_agg(md5(n || '.' || i), '') from generate_series(1, 30) i) from generate_series(1, ${Math.round(bytes / 2000)}) n" -c checkpoint`;

function application(load: Load): object[] {
  const { name: namespace, storageClass, files, fileBytes, moreClaims = 0 } = load;
  const claims = ['files', ...Array.from({ length: moreClaims }, (_, index) => `more-${index}`)];
  const metadata = { namespace, name: 'files' };
  const labels = { app: 'files' };
  const container = {
    name: 'files',
    image: 'localhost/antipode-kind/shop:1',
    command: ['sleep', 'infinity'],
    workingDir: '/files',
    volumeMounts: claims.map((name) => ({ name, mountPath: name === 'files' ? '/files' : `/more/${name}` })),
    ...(load.content === 'PostgreSQL' && POSTGRESQL),
  };
  const volumes = claims.map((name) => ({ name, persistentVolumeClaim: { claimName: name } }));
  const template = {
    metadata: { labels },
    spec: { terminationGracePeriodSeconds: 1, containers: [container], volumes },
  };
  const resources = { requests: { storage: `${Math.ceil((2 * files * fileBytes) / 2 ** 30)}Gi` } };
  return [
    {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: namespace, annotations: { 'volsync.backube/privileged-movers': 'true' } },
    },
    ...claims.map((name) => ({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { namespace, name },
      spec: { storageClassName: storageClass, accessModes: ['ReadWriteOnce'], resources },
    })),
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { selector: { matchLabels: labels }, template },
    },
  ];
}

async function scenarioOf({ name, method, rpo = '1m', content = 'LiveFiles' }: Load): Promise<object> {
  const s3 = {
    bucket: 'points',
    region: 'eu-central-1',
    endpoint: await s3Endpoint(),
    forcePathStyle: true,
    credentialsSecret: 'bucket',
  };
  const replication =
    method === 'VeleroDataMover'
      ? { engine: 'velero', velero: { snapshotMoveData: true }, store: { s3: { ...s3, prefix: 'dr/shop' } } }
      : {
          store: { s3 },
          volumes: {
            strategy: method,
            mover: { allowLiveCopy: content === 'LiveFiles' ? [`${name}/*`] : [] },
          },
        };
  const spec = {
    source: { region: 'eu-west' },
    recovery: { region: 'eu-north' },
    objectives: { rpo, rto: '1h' },
    resources: { namespaces: [name] },
    failover: { stepTimeout: '1h' },
    replication,
  };
  return { apiVersion: API, kind: 'DRScenario', metadata: { namespace: 'dr', name }, spec };
}

export function volumeOn({ source, recovery, objective }: Clusters, load: Load) {
  const { name, files, fileBytes, filesPerFolder } = load;
  const inVolume = (region: Cluster, script: string) =>
    region.kubectl(['-n', name, 'exec', 'deployment/files', '--', 'sh', '-ec', script]);
  const until = (what: string, accept: (status: DRScenarioStatus) => boolean) =>
    waitFor({ what: `${name}: ${what}`, seconds: HOUR, every: 1000 }, async () => {
      const text = await objective.kubectl(['-n', 'dr', 'get', 'drs', name, '-o', 'jsonpath={.status}']);
      const status = drScenarioStatus.parse(JSON.parse(text));
      return accept(status) ? status : undefined;
    });
  const patch = (spec: object) =>
    objective.kubectl(['-n', 'dr', 'patch', 'drs', name, '--type=merge', '-p', JSON.stringify({ spec })]);
  const start = (kind: string, suffix = kind.toLowerCase()) =>
    apply(objective, {
      apiVersion: API,
      kind: 'DRExecution',
      metadata: { namespace: 'dr', name: `${name}-${suffix}` },
      spec: { scenario: name, kind },
    });
  const untilComplete = async (suffix: string): Promise<void> => {
    const execution = ['-n', 'dr', `drx/${name}-${suffix}`];
    await objective.kubectl([
      'wait',
      ...execution,
      '--for=jsonpath={.status.finishedAt}',
      `--timeout=${HOUR}s`,
    ]);
    const result = await objective.kubectl([
      'get',
      ...execution,
      '-o',
      'jsonpath={.status.phase}: {.status.message}',
    ]);
    if (!result.startsWith('Succeeded')) throw new Error(`${name}-${suffix} ${result}`);
  };
  /** Random data, so that no method gains from compression. It rewrites the first `count` files. */
  const write = (region: Cluster, count: number) => {
    const each = Math.min(count, filesPerFolder ?? count);
    const fill = `head -c ${each * fileBytes} /dev/urandom | split -d -a 6 -b ${fileBytes} -`;
    const inFolders = `for d in $(seq ${Math.ceil(count / each)}); do mkdir -p $d; ${fill} $d/f; done`;
    return inVolume(region, filesPerFolder === undefined ? `${fill} f` : inFolders);
  };
  const change =
    load.content === 'PostgreSQL'
      ? "psql -c 'insert into items values (0)'"
      : 'for d in /files /more/*; do date >> $d/log || true; done';
  return {
    until,
    write,
    checksum: (region: Cluster) => inVolume(region, "find . -name 'f*' | sort | xargs cat | cksum"),
    create: async () => {
      await apply(source, ...application(load));
      await source.kubectl(['-n', name, 'rollout', 'status', 'deployment/files']);
      if (load.content === 'PostgreSQL') return void (await inVolume(source, loadRows(files * fileBytes)));
      await write(source, files);
      // Data at rest. The mover reads files again that were written within minutes of a copy.
      await inVolume(source, "find . -type f -exec touch -d '1 hour ago' {} +");
    },
    protect: async () => apply(objective, await scenarioOf(load)),
    suspend: (suspend = true) => patch({ suspend }),
    /** @returns the seconds until the repository and the pre-filled volume have both been read once more */
    readBack: async (): Promise<number> => {
      const since = Date.now();
      const setPeriod = (checkPeriod: string | null) =>
        patch({ replication: { volumes: { mover: { checkPeriod } } } });
      await setPeriod('30s');
      await until('a pass of checks', ({ volumes }) => Date.parse(volumes?.[0]?.readBack?.at ?? '') > since);
      await setPeriod(null);
      return (Date.now() - since) / 1000;
    },
    /** @returns the seconds until the PVC is bound in the recovery region */
    failOver: async (): Promise<number> => {
      const since = performance.now();
      await start('Failover');
      await waitFor({ what: `${name}: its PVC`, seconds: HOUR, every: 300 }, async () =>
        (await recovery.kubectl(['-n', name, 'get', 'pvc', 'files', '-o', 'jsonpath={.status.phase}'])) ===
        'Bound'
          ? true
          : undefined,
      );
      const seconds = (performance.now() - since) / 1000;
      await untilComplete('failover');
      return seconds;
    },
    /** Appends to a file of every PVC, or to the table, every five seconds, for as long as the Pod runs. */
    keepChanging: () => inVolume(source, `(while :; do ${change}; sleep 5; done) > /dev/null 2>&1 &`),
    capture: (suffix: string) => start('Capture', suffix).then(() => untilComplete(suffix)),
    switchOver: () => start('Switchover').then(() => untilComplete('switchover')),
    failBack: () => start('Failback').then(() => untilComplete('failback')),
    remove: async () => {
      await objective.kubectl(['-n', 'dr', 'delete', 'drs', name]);
      for (const region of [source, recovery]) {
        await region.kubectl(['-n', 'antipode-data', 'delete', 'pods,pvc', '--all', '--wait=false']);
        await region.kubectl(['delete', 'namespace', name, '--wait=false', '--ignore-not-found']);
      }
    },
  };
}
export type BenchVolume = ReturnType<typeof volumeOn>;
