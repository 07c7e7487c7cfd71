import { describe, expect, test } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { anObject } from '../../../test/support/objects.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import { instant, toRfc3339 } from '../../domain/base/time.ts';
import { BASELINE_WINDOW } from '../../domain/data/readiness-baseline/baseline.ts';
import { essenceOf } from '../../domain/data/readiness-baseline/pods.ts';
import { baselinesFromManifest, NO_BASELINES, updateBaselines } from './baselines.ts';

const NOW = instant(10 * BASELINE_WINDOW);
const KEY = 'Cluster.example.com/shop/db';
const below = ({ apiVersion, kind, metadata: { name } }: KubeObject) => ({
  ownerReferences: [{ apiVersion, kind, name, uid: name, controller: true }],
});
const database: KubeObject = {
  apiVersion: 'example.com/v1',
  kind: 'Cluster',
  metadata: { namespace: 'shop', name: 'db' },
};
const set = anObject('StatefulSet', 'shop/db', { metadata: below(database) });
const pod = (ordinal: number, { owner = set, unreadyFor = -1, spec = {}, metadata = {} } = {}) =>
  anObject('Pod', `shop/db-${ordinal}`, {
    metadata: { ...below(owner), labels: { app: 'db', ordinal: String(ordinal) }, ...metadata },
    spec: {
      nodeName: `node-${ordinal}`,
      nodeSelector: { pool: 'db' },
      containers: [{ name: 'db', image: 'db:1', env: [{ name: 'PASSWORD', value: 'secret' }] }],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: `data-${ordinal}` } }],
      ...spec,
    },
    status: {
      conditions: [
        {
          type: 'Ready',
          status: unreadyFor < 0 ? 'True' : 'False',
          lastTransitionTime: toRfc3339(instant(NOW - Math.max(unreadyFor, 0))),
        },
      ],
    },
  });
const found = (...objects: readonly KubeObject[]) => {
  const type = { group: '', version: 'v1', kind: '', resource: '', namespaced: true, verbs: [] };
  return new Map(objects.map((object) => [objectKey(object), { object, type }]));
};
const support = { infer: true, lookup: () => undefined, excluded: () => false };
const look = (
  others: readonly KubeObject[],
  before = NO_BASELINES,
  isHealthy = true,
  owner = database,
  at = NOW,
) =>
  updateBaselines({ included: found(owner), listed: found(owner, set, ...others), support }, before, {
    isHealthy,
    at,
    zones: new Map([['node-0', 'a']]),
  });
const counts = ({ pods }: typeof NO_BASELINES) => pods.get(KEY)?.map(({ count, ready }) => [count, ready]);
const running = look([pod(0), pod(1)]);

describe('the record of the Pods', () => {
  test("has an operator's Pods as admitted, with their PVCs and places, and without their variables", () => {
    expect(running.pods.get(KEY)).toEqual([
      {
        namespace: 'shop',
        labels: { app: 'db' },
        spec: {
          nodeSelector: { pool: 'db' },
          containers: [{ name: 'db', image: 'db:1' }],
          volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data-0' } }],
        },
        count: 2,
        ready: 2,
        mounts: [
          { claims: ['data-0'], node: 'node-0', zone: 'a' },
          { claims: ['data-1'], node: 'node-1' },
        ],
      },
    ]);
  });

  test('has the whole Pod, without its node and owner, if an operator created it directly', () => {
    const [mount] = look([pod(0, { owner: database })]).pods.get(KEY)?.[0]?.mounts ?? [];
    expect(mount?.pod).toMatchObject({ spec: { containers: [{ env: [{ name: 'PASSWORD' }] }] } });
    expect(JSON.stringify(mount?.pod)).not.toMatch(/nodeName|ownerReferences|status/);
  });

  test('separates Pods that need different nodes', () => {
    expect(counts(look([pod(0), pod(1, { spec: { nodeSelector: { pool: 'big' } } })]))).toEqual([
      [1, 1],
      [1, 1],
    ]);
  });

  test('omits Pods that are terminating or belong to a Job', () => {
    const job = anObject('Job', 'shop/backup', { metadata: below(database) });
    const leaving = pod(2, { metadata: { deletionTimestamp: toRfc3339(NOW) } });
    expect(counts(look([job, pod(0), pod(1, { owner: job }), leaving]))).toEqual([[1, 1]]);
  });

  test('expects a Pod that has just failed, but not one that was never ready or failed a day ago', () => {
    expect(counts(look([pod(0), pod(1, { unreadyFor: 1000 })], running))).toEqual([[2, 2]]);
    expect(counts(look([pod(0), pod(1, { unreadyFor: 1000 })]))).toEqual([[2, 1]]);
    expect(counts(look([pod(0), pod(1, { unreadyFor: BASELINE_WINDOW })], running))).toEqual([[2, 1]]);
  });

  test('follows a scale-down, and keeps the place of the volumes when no Pod is left', () => {
    const edited = { ...database, spec: { size: 'small' } };
    expect(counts(look([pod(0)], running, true, edited))).toEqual([[1, 1]]);
    expect(look([], running, true, edited).pods.get(KEY)).toMatchObject([
      { count: 0, ready: 0, mounts: [{}, {}] },
    ]);
  });

  test('expects a Pod that one capture misses, until it has been absent for long', () => {
    const missed = look([pod(0)], look([pod(0)], running));
    expect(missed.pods.get(KEY)).toMatchObject([
      { count: 1, ready: 1 },
      { count: 0, ready: 1, mounts: [{ claims: ['data-1'] }] },
    ]);
    expect(counts(look([], running))).toEqual([[0, 2]]);
    expect(counts(look([pod(0), pod(1)], missed))).toEqual([[2, 2]]);
    expect(counts(look([pod(0)], missed, true, database, instant(NOW + BASELINE_WINDOW)))).toEqual([[1, 1]]);
  });

  test('counts more Pods even in a failing region', () => {
    expect(counts(look([pod(0), pod(1), pod(2)], running, false))).toEqual([[3, 3]]);
  });

  test.each(['eu-west', 'eu-north'])('survives a restart and an outage, in %s', (region) => {
    const entry = { key: KEY, apiVersion: '', digest: '', resourceVersion: '', bytes: 1 };
    const objects = [{ ...entry, pods: [...(running.pods.get(KEY) ?? [])] }];
    const stored = baselinesFromManifest({ ...manifestOf(), sourceRegion: 'eu-west', objects }, region);
    expect(look([], stored, false).pods).toEqual(running.pods);
  });

  test("is the same for a DaemonSet's Pods on any node", () => {
    const agent = anObject('DaemonSet', 'shop/agent', {});
    const on = (ordinal: number) =>
      pod(ordinal, { owner: agent, spec: { volumes: [], affinity: { nodeAffinity: { node: ordinal } } } });
    const record = (...pods: KubeObject[]) =>
      look(pods, NO_BASELINES, true, agent).pods.get(objectKey(agent));
    expect(record(on(0), on(1))).toHaveLength(1);
    expect(essenceOf(record(on(0), on(1)))).toEqual(essenceOf(record(on(2), on(3))));
    expect(essenceOf(record(on(0), on(1)))).not.toEqual(essenceOf(record(on(0))));
  });
});
