import { gunzipSync, gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { textAt } from '../../api/fields.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { SECRETS } from '../../system/kube/resource-types.ts';
import { restoreHelmRecord, unlockedRelease } from './helm-records.ts';
import type { RestoreContext } from './sessions.ts';

const web = (replicas: number) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: { replicas },
});

function aRecord(revision: number, manager: string, replicas = 2, status = 'deployed'): KubeObject {
  const release = gzipSync(
    JSON.stringify({ manifest: `---\n# empty\n---\n${JSON.stringify(web(replicas))}` }),
  );
  const metadata = {
    namespace: 'shop',
    name: `sh.helm.release.v1.web.v${revision}`,
    labels: { owner: 'helm', name: 'web', status },
    managedFields: [{ manager }],
  };
  return { apiVersion: 'v1', kind: 'Secret', metadata, data: { release: btoa(release.toString('base64')) } };
}

/** Restores revision 9, with two replicas. */
async function restoreOver(live: KubeObject, policy = 'Tracked', calls: Partial<Cluster> = {}) {
  const region = memoryCluster('north', {});
  region.put(live);
  const captured = aRecord(9, 'helm');
  const key = objectKey(captured);
  const objects = new Map([
    [key, captured],
    ['Deployment.apps/shop/web', web(2)],
  ]);
  const replay = {
    target: { cluster: { ...region.cluster, ...calls } },
    point: { manifest: { objects: [{ key }] }, object: (wanted: string) => objects.get(wanted) },
    scenario: { namespace: 'dr', name: 'shop', adoption: { policy, namespaces: ['shop'] } },
  } as unknown as RestoreContext;
  const outcome = await restoreHelmRecord(
    replay,
    { key, captured, type: SECRETS, capturedAs: 'v1' },
    async () => {
      region.put(captured);
      return { kind: 'applied', object: captured };
    },
    new AbortController().signal,
  );
  return { outcome, revisions: [...region.objects.keys()].map((name) => Number(name.split('.v').at(-1))) };
}

test.each([
  ['a lost release is removed', aRecord(10, 'helm', 2, 'pending-upgrade'), [9]],
  ['an older deployed release is removed', aRecord(1, 'helm'), [9]],
  ['history stays', aRecord(1, 'helm', 2, 'superseded'), [1, 9]],
  ["Flux's smaller standby is kept", aRecord(1, 'helm-controller', 1), [1]],
  ["Flux's equal release is kept", aRecord(1, 'helm-controller'), [1]],
  ["Flux's unreadable record is kept", { ...aRecord(1, 'helm-controller'), data: { release: '?' } }, [1]],
  ["Flux's lost release is removed", aRecord(10, 'helm-controller', 3), [9]],
])('%s', async (_, live, revisions) => {
  expect(await restoreOver(live)).toMatchObject({ revisions });
});

test.each([
  ['Identical', {}],
  ['Tracked', { remove: () => Promise.reject(new KubeError('Forbidden', 'no', { cluster: 'north' })) }],
])('with adopt: %s, a newer record that may not be deleted is reported', async (policy, calls) => {
  expect(await restoreOver(aRecord(10, 'helm'), policy, calls)).toMatchObject({
    revisions: [10, 9],
    outcome: { kind: 'applied', note: expect.stringContaining('delete secrets sh.helm.release.v1.web.v10') },
  });
});

const pointOf = (...records: KubeObject[]) => ({
  manifest: { objects: records.map((record) => ({ key: objectKey(record) })) },
});

test.each(
  ['pending-install', 'pending-upgrade', 'pending-rollback', 'uninstalling'].flatMap((status) => [
    [status, 'Secret'],
    [status, 'ConfigMap'],
  ]),
)('a %s record in a %s is restored as failed', (status, kind) => {
  const release = { version: 2, info: { status, notes: 'kept' }, config: { tag: 2 } };
  const packed = gzipSync(JSON.stringify(release)).toString('base64');
  const record = {
    ...aRecord(2, 'helm', 2, status),
    kind,
    data: { release: kind === 'Secret' ? btoa(packed) : packed },
  };

  const unlocked = unlockedRelease(record, pointOf(aRecord(1, 'helm'), record));

  const stored = textAt(unlocked?.record, 'data', 'release') ?? '';
  const text = gunzipSync(Buffer.from(kind === 'Secret' ? atob(stored) : stored, 'base64')).toString();
  expect(JSON.parse(text)).toMatchObject({ ...release, info: { status: 'failed', notes: 'kept' } });
  expect(unlocked?.record.metadata.labels).toMatchObject({ status: 'failed', name: 'web' });
  expect(unlocked?.message).toContain(status);
});

test('finished records, and unfinished ones that are only history, stay as they are', () => {
  const records = [aRecord(9, 'helm', 2, 'pending-upgrade'), aRecord(10, 'helm')];
  expect(records.flatMap((record) => unlockedRelease(record, pointOf(...records)) ?? [])).toEqual([]);
});

test('an unfinished record that is damaged is reported', () => {
  const record = { ...aRecord(2, 'helm', 2, 'pending-upgrade'), data: { release: '?' } };
  expect(unlockedRelease(record, pointOf(record))).toMatchObject({
    record,
    remedy: expect.stringContaining('delete secret sh.helm.release.v1.web.v2'),
  });
});
