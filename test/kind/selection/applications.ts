/** One small application for each way to copy data. Each stores a single value, in every place that it has. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { GetObjectCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { expect } from 'vitest';
import { waitFor } from '../../../hack/harness/wait.ts';
import { s3Endpoint } from '../../../hack/kind/clusters.ts';
import type { Cluster } from '../../../hack/lab/types.ts';
import { API_VERSION } from '../../../src/api/v1alpha1/common.ts';
import { blockDatabase } from '../block-database.ts';
import { deployWithFlux, object, publish, S3, untilFluxReady } from '../cloudnative-pg/ledger.ts';
import { addQueue, apply, query, redis } from '../replicated-shop.ts';
import { notOnAws, type Site } from '../site.ts';
import { storeOf } from '../store.ts';

export interface Application {
  /** Of its namespace and its scenario. */
  readonly name: string;
  readonly components: string;
  /** What the scenario's status must report, so that no other method can have copied the data. */
  readonly status: object;
  protect(site: Site): Promise<void>;
  write(site: Site, region: Cluster, value: string): Promise<unknown>;
  read(site: Site, region: Cluster): Promise<readonly string[]>;
  /** Asserts what else must hold after a move to this region. */
  afterMove?(site: Site, region: Cluster): Promise<void>;
  /** Does what the manual asks for once the old region is fenced. */
  protectAgain?(site: Site): Promise<unknown>;
}

const REGIONS = { source: { region: 'eu-west' }, recovery: { region: 'eu-north' } };
/** The test captures when it needs to, which leaves the CPU to the components. */
const RARELY = { rpo: '2h', rto: '20m' };
/** The RPO also sets how often a bucket is copied. */
const CONTINUOUSLY = { rpo: '5m', rto: '20m' };

const bucket = async (prefix: string) => ({
  bucket: 'points',
  prefix,
  region: S3.region,
  endpoint: await s3Endpoint(),
  forcePathStyle: true,
  credentialsSecret: 'bucket',
});

async function applyScenario({ clusters }: Site, name: string, replication: object, more: object = {}) {
  const spec = {
    ...REGIONS,
    objectives: RARELY,
    resources: { namespaces: [name] },
    replication: { store: { s3: await bucket('dr') }, ...replication },
    ...more,
  };
  await apply(clusters.objective, object(API_VERSION, 'DRScenario', name, { spec }, 'dr'));
}

const inFiles = (region: Cluster, namespace: string, script: string) =>
  region.kubectl(['-n', namespace, 'exec', 'deployment/files', '--', 'sh', '-ec', script]);

async function deployFiles({ clusters: { source } }: Site, name: string, storageClass = 'csi-lab') {
  const manifest = await readFile(join(import.meta.dirname, '../files.yaml'), 'utf8');
  await apply(source, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
  await source.kubectl(['apply', '-f', '-'], {
    input: manifest
      .replaceAll('namespace: shop', `namespace: ${name}`)
      .replace('storageClassName: local-path', `storageClassName: ${storageClass}`),
  });
  await source.kubectl(['-n', name, 'rollout', 'status', 'deployment/files', '--timeout=10m']);
}

const valueInFile = (name: string): Pick<Application, 'name' | 'write' | 'read'> => ({
  name,
  write: (_, region, value) => inFiles(region, name, `printf ${value} >value; sync value`),
  read: async (_, region) => [await inFiles(region, name, 'cat value')],
});

const valueInCloudNativePG = (
  name: string,
  cluster: string,
): Pick<Application, 'name' | 'write' | 'read'> => ({
  name,
  write: (_, region, value) => query(region, `COMMENT ON TABLE orders IS '${value}'`, cluster, name),
  read: (_, region) => query(region, "SELECT obj_description('orders'::regclass)", cluster, name),
});

const files: Application = {
  ...valueInFile('files'),
  components: 'local-path and hooks',
  status: { volumes: [{ strategy: 'Mover', consistency: 'Application', preparedBy: 'HeldHook' }] },
  async protect(site) {
    await deployFiles(site, 'files', 'local-path');
    const pods = { namespace: 'files', podSelector: { app: 'files' } };
    const lock = ['flock', '/tmp/lock', 'sh', '-c', 'echo antipode-held; cat'];
    await applyScenario(site, 'files', {
      hooks: [
        { ...pods, name: 'lock', when: 'BeforeCapture', command: lock, hold: { maxDuration: '5m' } },
        { ...pods, name: 'index', when: 'AfterRestore', command: ['cp', 'value', '/tmp/index'] },
      ],
    });
  },
  async afterMove(_, region) {
    expect(await inFiles(region, 'files', 'cat /tmp/index')).toBe(
      await inFiles(region, 'files', 'cat value'),
    );
  },
};

const archive: Application = {
  ...valueInFile('archive'),
  components: "Velero's data mover",
  status: { volumes: [{ strategy: 'VeleroDataMover' }] },
  async protect(site) {
    await deployFiles(site, 'archive');
    const endpoint = await s3Endpoint();
    await site.follow('configure/velero', "Velero's data mover", (text) =>
      notOnAws(text, endpoint)
        // The default request of 500m does not fit on a node with two cores, beside the add-ons.
        .replace('--wait', '--velero-pod-cpu-request 50m --wait')
        .replace('shop, shop-data', 'shop')
        .replaceAll(/shop(?!\.yaml)/g, 'archive')
        .replace('rpo: 10m', `rpo: ${RARELY.rpo}`),
    );
  },
  protectAgain: (site) =>
    site.run(`kubectl -n dr wait --for=condition=Replicated --timeout=10m drs/archive
      kubectl dr test archive -n dr`),
};

const uploads: Application = {
  ...valueInFile('uploads'),
  components: 'VolSync',
  status: { volumes: [{ strategy: 'VolSync' }] },
  async protect(site) {
    await deployFiles(site, 'uploads');
    await site.follow('configure/volumes', 'VolSync', (text) => text.replace('shop-data', 'uploads'));
    await applyScenario(site, 'uploads', { volumes: { strategy: 'VolSync' } });
  },
};

const disksOf = (site: Site) => blockDatabase(site, 'disks', 20e6);

const disks: Application = {
  name: 'disks',
  components: 'block copies of a file system and a raw disk',
  status: { volumes: [{ blocks: 'Tracked' }, { blocks: 'Tracked' }] },
  async protect(site) {
    await disksOf(site).create();
    await disksOf(site).addRawDisk(64);
    await disksOf(site).protect({ blocks: ['disks/db'] });
  },
  write: (site, region, value) =>
    Promise.all([
      disksOf(site).exec(region, 'db', `psql -c "COMMENT ON TABLE items IS '${value}'"`),
      disksOf(site).exec(region, 'raw', `printf ${value} | dd of=/disk bs=4096 conv=sync oflag=direct`),
    ]),
  read: (site, region) =>
    Promise.all([
      disksOf(site).exec(region, 'db', `psql -Atc "SELECT obj_description('items'::regclass)" | tr -d '\\n'`),
      disksOf(site).exec(region, 'raw', `dd if=/disk bs=4096 count=1 iflag=direct | tr -d '\\0'`),
    ]),
};

const ledger: Application = {
  ...valueInCloudNativePG('ledger', 'orders'),
  components: 'the CloudNativePG replicator, Barman Cloud, PgBouncer and Flux',
  status: { replicators: [{ name: 'orders', state: 'Replicating' }] },
  async protect(site) {
    const { source, recovery } = site.clusters;
    const rows = await readFile(join(import.meta.dirname, '../../../hack/kind/app/rows.sql'), 'utf8');
    await publish(1, { instances: 1, postgresql: {} });
    await deployWithFlux(source);
    await waitFor({ what: "the ledger's database", seconds: 600, every: 5000 }, () =>
      query(source, `SET ROLE app; ${rows}`, 'orders', 'ledger'),
    );
    await applyScenario(
      site,
      'ledger',
      { replicators: [{ name: 'orders', cloudNativePG: { cluster: 'ledger/orders' } }] },
      { objectives: CONTINUOUSLY, gitOps: { fenceStandby: true, suspend: true } },
    );
    await site.run('kubectl -n dr wait --for=condition=Fenced --timeout=10m drs/ledger');
    await deployWithFlux(recovery);
  },
  async afterMove(_, region) {
    const isServing = `SELECT max(at) > '${new Date().toISOString()}' FROM orders`;
    await waitFor({ what: 'a new order through PgBouncer', seconds: 300, every: 3000 }, async () =>
      (await query(region, isServing, 'orders', 'ledger')).find((row) => row === 't'),
    );
    await untilFluxReady(region);
  },
};

async function inBucket<T>(
  { name }: Cluster,
  use: (client: S3Client, key: { Bucket: string; Key: string }) => Promise<T>,
): Promise<T> {
  const client = new S3Client({ ...S3, endpoint: await s3Endpoint(), forcePathStyle: true });
  return use(client, { Bucket: 'points', Key: `invoices-${name}/value` }).finally(() => client.destroy());
}

const invoices: Application = {
  name: 'invoices',
  components: 'replicators for Redis and a bucket',
  status: { replicators: ['queue', 'documents'].map((name) => ({ name, state: 'Replicating' })) },
  async protect(site) {
    await Promise.all([addQueue(site.clusters), deployFiles(site, 'invoices')]);
    const [source, recovery] = await Promise.all(['invoices-eu-west', 'invoices-eu-north'].map(bucket));
    const replicators = [
      { name: 'queue', job: { template: 'queue/queue-mirror' } },
      { name: 'documents', bucket: { source, recovery } },
    ];
    await applyScenario(
      site,
      'invoices',
      { replicators, volumes: { strategy: 'Exclude' } },
      { objectives: CONTINUOUSLY },
    );
  },
  async write(_, region, value) {
    expect(await redis(region, 'set', 'value', value)).toBe('OK');
    await inBucket(region, (client, key) => client.send(new PutObjectCommand({ ...key, Body: value })));
  },
  read: (_, region) =>
    Promise.all([
      redis(region, 'get', 'value'),
      inBucket(region, async (client, key) => {
        const { Body } = await client.send(new GetObjectCommand(key));
        return (await Body?.transformToString()) ?? '';
      }),
    ]),
};

const store: Application = {
  ...valueInCloudNativePG('store', 'db'),
  components: 'a policy, Argo CD, cert-manager, external-secrets, Traefik and CloudNativePG',
  status: { volumes: [{ strategy: 'Mover' }, { strategy: 'Mover' }] },
  async protect(site) {
    await storeOf(site).untilSynced();
    await storeOf(site).trustSourceCa();
    const spec = {
      ...REGIONS,
      namespaces: { include: ['store'] },
      tiers: [{ name: 'all', objectives: RARELY }],
      template: { replication: { store: { s3: await bucket('dr') } } },
    };
    await apply(site.clusters.objective, object(API_VERSION, 'DRPolicy', 'cluster', { spec }, 'dr'));
    await site.run('kubectl -n dr wait --for=create --timeout=10m drs/store');
  },
  async afterMove(site, region) {
    expect(await storeOf(site).ordersOverHttps(region.name)).toBe(1);
    await storeOf(site).expectWorkingAddOns(region.name);
    if (region === site.clusters.source) await storeOf(site).untilSynced();
  },
};

/** Those that follow the manual run Helm, so they must be protected one after the other. */
export const ON_VOLUMES: readonly Application[] = [disks, files, uploads, archive];
export const WITH_OPERATORS: readonly Application[] = [ledger, invoices, store];
