import { expect, it, vi } from 'vitest';
import { aScenarioInputs, shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { partialCluster } from '../../../../test/support/region.ts';
import { type AllServices, partialEngine, servicesOf } from '../../../../test/support/services.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { directoryStore } from '../../../../test/support/store/directory-store.ts';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { instant } from '../../../domain/base/time.ts';
import { externalDnsPublisher } from '../../../recovery/dns/external-dns.ts';
import { recordName } from '../../../recovery/pvc-restore/record.ts';
import type { PublishedPoint } from '../../../replication/engine.ts';
import { type Cluster } from '../../../system/kube/cluster.ts';
import { KubeError, type KubeErrorCode } from '../../../system/kube/errors.ts';
import { StoreError } from '../../../system/store/store.ts';
import { type CaptureSubject, capture, runCapture } from './capture.ts';

const { signal } = new AbortController();

const published: PublishedPoint = {
  manifest: { ...manifestOf({ units: ['Deployment.apps/shop/web'] }), capturedAt: '2026-03-01T12:00:00Z' },
  digest: 'sha256:m',
};
const TYPO = { before: 'Deployment/shop/typo', after: 'Deployment/shop/web' };
const withEdge = drScenarioSpec.parse({ ...shopSpec, dependencies: { edges: [TYPO] } });

/** A source that has no object named `typo`. */
const ordered: AllServices['capture'] = async (_, { dependencies: { edges } }) => {
  const [edge] = edges;
  return edge === undefined
    ? { kind: 'captured', point: published }
    : { kind: 'unorderable', problem: { kind: 'unknown-edge', key: edge.before, edge } };
};

function run(
  answer: AllServices['capture'],
  subject: Partial<CaptureSubject> = {},
  overrides: Partial<AllServices> = {},
  inRegion: Partial<Cluster> = {},
) {
  const clock = manualClock();
  const engine = partialEngine({
    capture: answer,
    verify: async () => ({
      kind: 'verified',
      at: clock.now(),
      compared: 1,
      changedSince: 0,
      warnings: [],
      restored: [],
    }),
    prune: async () => ({ kept: [], removed: [] }),
    ...overrides,
  });
  const objective = partialCluster('objective', {});
  const region = (name: string) => ({
    kind: 'available' as const,
    cluster: partialCluster(name, {
      discover: async () => [],
      get: async (_type, key) => ({
        apiVersion: 'v1',
        kind: 'Namespace',
        metadata: { ...key, uid: `uid-of-${name}` },
      }),
      ...inRegion,
    }),
  });
  return capture(
    { inputs: aScenarioInputs(), spec: shopSpec, generation: 1, ...subject },
    {
      objective,
      clusters: { region },
      ...servicesOf(() => engine),
      store: () => ({ ...directoryStore('/unused'), serverEncryption: async () => undefined }),
      outlines: new Map(),
      clock,
    },
    signal,
  );
}

/** The outcome of a capture during which a cluster fails. */
const broken = (cluster: string, code: KubeErrorCode) =>
  run(async () => {
    throw new KubeError(code, `${cluster}: no answer`, { cluster });
  });

const unknownEdge = {
  reason: 'UnknownDependency',
  message: expect.stringContaining('Deployment/shop/typo'),
};

it('falls back to the accepted spec when an edited one cannot be ordered, and reports why', async () => {
  const outcome = await run(ordered, { candidate: { spec: withEdge, generation: 2 } });

  expect(outcome).toMatchObject({ kind: 'succeeded', specCheck: { generation: 2, refused: unknownEdge } });
});

it('uses the edited spec when it can be ordered', async () => {
  const edited = { ...shopSpec, resources: { ...shopSpec.resources, namespaces: ['shop', 'bank'] } };
  const seen: (readonly string[])[] = [];
  const outcome = await run(
    async (scenario, spec, regions, stop) => {
      seen.push(spec.resources.namespaces);
      return ordered(scenario, spec, regions, stop);
    },
    { candidate: { spec: edited, generation: 2 } },
  );

  expect(seen).toEqual([['shop', 'bank']]);
  expect(outcome).toMatchObject({ kind: 'succeeded', specCheck: { generation: 2 } });
  expect(outcome.specCheck?.refused).toBeUndefined();
});

it('succeeds with a warning if the server ignores the encryption that an edited spec adds', async () => {
  const store = { s3: { bucket: 'points', encryption: { algorithm: 'AES256' } } };
  const spec = drScenarioSpec.parse({ ...shopSpec, replication: { store } });
  const problem = expect.stringContaining('s3.encryption');

  expect(await run(ordered, { candidate: { spec, generation: 2 } })).toMatchObject({
    kind: 'succeeded',
    encryptionProblem: problem,
    warnings: [problem],
  });
  expect(await run(ordered)).not.toHaveProperty('encryptionProblem');
});

it('fails when the first spec cannot be ordered', async () => {
  expect(await run(ordered, { spec: withEdge })).toMatchObject({
    kind: 'failed',
    specCheck: { generation: 1, refused: unknownEdge },
  });
});

it('ignores an accepted edge whose object was deleted from the source, with a warning', async () => {
  const { capturedAt } = published.manifest;
  const recoveryPoint = { name: 'p', capturedAt, objects: 1, bytes: 1, digest: 'd' };
  const outcome = await run(ordered, {
    spec: withEdge,
    inputs: aScenarioInputs({ status: { recoveryPoint } }),
  });

  expect(outcome).toMatchObject({
    kind: 'succeeded',
    warnings: [unknownEdge.message],
    edgeWarnings: [unknownEdge.message],
  });
  expect(outcome.specCheck?.refused).toBeUndefined();
});

it('verifies a copy of the newest point in a newly configured store before using it', async () => {
  const { name, capturedAt } = published.manifest;
  const recoveryPoint = { name, capturedAt, objects: 1, bytes: 1, digest: published.digest };
  const store = { filesystem: { path: '/new' } };
  const moved = { ...shopSpec, replication: { ...shopSpec.replication, store } };
  const unchanged: AllServices['capture'] = async () => ({
    kind: 'unchanged',
    point: published,
    asOf: instant(0),
  });
  const status = { recoveryPoint, recoveryPoints: [recoveryPoint], acceptedSpec: shopSpec };
  const inputs = aScenarioInputs({ spec: moved, status });

  expect(await run(unchanged, { inputs })).toMatchObject({ kind: 'unchanged' });
  expect(await run(unchanged, { inputs, spec: moved })).toMatchObject({
    kind: 'succeeded',
    stored: { store },
  });
});

it.each([
  ['eu-west', 'Unreachable', 'SourceUnavailable'],
  ['eu-west', 'Unauthorized', 'SourceUnavailable'],
  ['eu-north', 'Unreachable', 'RecoveryUnavailable'],
  ['eu-north', 'UntrustedCertificate', 'RecoveryUnavailable'],
  ['eu-north', 'Forbidden', 'CaptureFailed'],
  ['objective', 'Unreachable', 'CaptureFailed'],
] as const)('maps a failure of %s with %s to the reason %s', async (cluster, code, reason) => {
  const outcome = await broken(cluster, code);

  expect(outcome).toMatchObject({ kind: 'failed', reason, message: `${cluster}: no answer` });
});

it('records the cluster that a point was captured from', async () => {
  expect(await run(ordered)).toMatchObject({ kind: 'succeeded', sourceCluster: 'uid-of-eu-west' });
});

it.each([
  ['StoreFull', 1],
  ['StoreUnavailable', 0],
] as const)('after a capture fails with %s, the store is pruned %i times', async (code, times) => {
  const prune = vi.fn<AllServices['prune']>(async () => ({ kept: [], removed: [] }));
  const outcome = await run(() => Promise.reject(new StoreError(code, 'the store failed')), {}, { prune });

  expect(outcome).toMatchObject({ kind: 'failed', message: expect.stringContaining('the store failed') });
  expect(prune).toHaveBeenCalledTimes(times);
});

it('abandons a capture if a restore record appears before its point is published', async () => {
  const { cluster, put } = memoryCluster('west', { '': ['ConfigMap'] });
  const interrupted: AllServices['capture'] = async (scenario, _spec, regions) => {
    put(anObject('ConfigMap', `antipode-data/${recordName(scenario)}`));
    await regions.beforePublish?.();
    return { kind: 'captured', point: published };
  };

  expect(await run(interrupted, {}, {}, cluster)).toMatchObject({
    kind: 'failed',
    reason: 'RestoreIncomplete',
  });
});

it('reports the PVCs that kept a point from being published', async () => {
  const copyErrors = new Map([['PersistentVolumeClaim/shop/data', 'denied']]);

  expect(await run(async () => ({ kind: 'incomplete', messages: [], copyErrors }))).toMatchObject({
    kind: 'failed',
    copyErrors,
  });
});

const service = { namespace: 'shop', name: 'web' };

/** Publishes a DNS record whose source is a load balancer with the given ingress. */
async function announcing(ingress: object, recovery: object) {
  const records = [{ hostname: 'shop.example.com', source: { service }, recovery }];
  const spec = drScenarioSpec.parse({ ...shopSpec, dns: { records } });
  const objective = memoryCluster('objective', { '': ['Service'] });
  const region = memoryCluster('eu-west', { '': ['Service'] });
  region.put(anObject('Service', 'shop/web', { status: { loadBalancer: { ingress: [ingress] } } }));
  const deps = {
    objective: objective.cluster,
    clusters: {
      objective: objective.cluster,
      region: () => ({ kind: 'available' as const, cluster: region.cluster }),
    },
    ...servicesOf(() => {
      throw new Error('captures are not part of this test');
    }),
    announcer: externalDnsPublisher(objective.cluster),
    store: () => directoryStore('/unused'),
    outlines: new Map(),
    clock: manualClock(),
    log: silent,
  };
  const { announcements } = await runCapture(
    { inputs: aScenarioInputs(), spec, generation: 1 },
    deps,
    signal,
  );
  return { announcements, announced: objective.all({ group: '', kind: 'Service' }).length };
}

const balancer = { hostname: 'shop-1.eu-west-1.elb.amazonaws.com' };

it('publishes a load balancer hostname, and reports that a failover could not replace it with addresses', async () => {
  expect(await announcing(balancer, { addresses: ['198.51.100.1'] })).toEqual({
    announcements: [
      {
        hostname: 'shop.example.com',
        stuck: expect.stringContaining('from CNAME (shop-1.eu-west-1.elb.amazonaws.com) to A (198.51.100.1)'),
      },
    ],
    announced: 1,
  });
});

it('accepts a record that switches from one load balancer to another', async () => {
  const { announcements } = await announcing(balancer, { service });
  expect(announcements).toEqual([{ hostname: 'shop.example.com' }]);
});
