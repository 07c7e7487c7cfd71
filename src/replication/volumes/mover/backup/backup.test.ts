import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { manualClock } from '../../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../../test/support/objects.ts';
import { silent } from '../../../../../test/support/silent-log.ts';
import { directoryStore } from '../../../../../test/support/store/directory-store.ts';
import { aKey, keyringOf } from '../../../../../test/support/store/keyring.ts';
import { at } from '../../../../api/fields.ts';
import type { KubeObject } from '../../../../api/object.ts';
import { drScenarioSpec } from '../../../../api/v1alpha1/dr-scenario.ts';
import { instant, minutes } from '../../../../domain/base/time.ts';
import { parseSettings } from '../../../../domain/data/mover/settings.ts';
import { failure } from '../../../../domain/data/mover/task.ts';
import { driverProperties } from '../../../../domain/data/volumes/drivers.ts';
import type { ResticCopy } from '../../../../domain/objects/point-format/point.ts';
import { createSlots } from '../../../../system/runtime/slots.ts';
import { readHealth } from '../../../points/repositories.ts';
import { createDriverKnowledge } from '../../snapshot/driver-knowledge.ts';
import type { TakenSnapshot } from '../../snapshot/snapshots.ts';
import { createTransfers } from '../../transfers.ts';
import { type BackupRequest, backUp } from './backup.ts';

const { signal } = new AbortController();
const spec = drScenarioSpec.parse({
  source: { region: 'eu-west' },
  recovery: { region: 'eu-north' },
  objectives: { rpo: '5m', rto: '10m' },
  resources: { namespaces: ['shop'] },
});
const BACKED_UP = {
  kind: 'BackedUp',
  snapshot: 'a'.repeat(64),
  root: { uid: 0, gid: 0, mode: 0 },
  bytes: 1,
  bytesUploaded: 1,
  wasFullRead: true,
};
const job = anObject('Pod', 'shop/job', {
  spec: { nodeName: 'a', volumes: [{ persistentVolumeClaim: { claimName: 'files' } }] },
});

function aStore() {
  const directory = mkdtempSync(join(tmpdir(), 'antipode-backup-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directoryStore(directory);
}

/** Copies a PVC that no Pod used when the capture was planned. @param objects those of the region; gets the mover Pod */
async function copyUnused(
  {
    mode = 'ReadWriteMany',
    hasJob = false,
    isSourceFenced = false,
    result = BACKED_UP as object,
    store = aStore(),
  },
  request: Partial<BackupRequest> = {},
  objects: KubeObject[] = [],
) {
  const terminated = {
    reason: 'Completed',
    message: JSON.stringify(result),
  };
  const served = { '': ['Pod', 'Node'], 'storage.k8s.io': ['StorageClass'] };
  const { cluster: region, put } = memoryCluster('eu-west', served, (key, source) => {
    if (!key.startsWith('Pod/') || !source.objects.has(key)) return;
    source.setStatus(key, { containerStatuses: [{ name: 'mover', state: { terminated } }] });
    objects.push(...source.all({ group: '', kind: 'Pod' }));
    if (hasJob) source.put(job);
  });
  put(...objects);
  const clock = { ...manualClock(), sleep: () => Promise.resolve() };
  const settings = parseSettings({
    ...anObject('ConfigMap', 'antipode-data/antipode-mover'),
    data: { image: 'antipode' },
  });
  if (settings === undefined) throw new Error('no settings');
  const mover = {
    clock,
    log: silent,
    random: () => 0.5,
    secrets: async () => undefined,
    slots: createSlots(),
    transfers: createTransfers(clock, () => undefined),
    renewals: new Map(),
    autoscalingOf: () => undefined,
    store,
    bucket: undefined,
  };
  return backUp(
    {
      claim: anObject('PersistentVolumeClaim', 'shop/files', { spec: { accessModes: [mode] } }),
      volume: anObject('PersistentVolume', 'files'),
      users: [],
      isQuiesced: false,
      repository: 'dr.shop/shop.files',
      exclude: ['cache'],
      clone: undefined,
      parent: undefined,
      isBlockCopy: false,
      isFullRead: false,
      lastNode: undefined,
      bytesPerSecond: undefined,
      secondCopy: 'Present',
      ...request,
    },
    {
      mover,
      region,
      settings,
      keyring: keyringOf([await aKey()]),
      connection: () => ({ url: '', password: '' }),
    },
    {
      point: 'p',
      spec,
      regions: { source: region, recovery: undefined, isSourceFenced },
      creator: { owner: { namespace: 'dr', name: 'shop', uid: 'u' }, store: store.location },
      timeout: minutes(5),
      clock,
      trials: createDriverKnowledge(clock),
      mover,
    },
    signal,
  );
}

test('a Pod that starts on a ReadWriteMany PVC turns its copy into a live one', async () => {
  expect(await copyUnused({})).toMatchObject({ wasInUse: false });
  expect(await copyUnused({ hasJob: true })).toMatchObject({ wasInUse: true });
});

test.each([{ mode: 'ReadWriteOnce' }, { isSourceFenced: true }])(
  'a Pod that starts ends the copy with %o',
  async (given) => {
    expect(await copyUnused({ ...given, hasJob: true })).toContain('a Pod began');
  },
);

test('a copy records its excluded paths', async () => {
  expect(await copyUnused({})).toHaveProperty('restic.excludedPaths', ['cache']);
});

test.for([
  ['WaitForFirstConsumer', 'True', true],
  ['WaitForFirstConsumer', 'Unknown', false],
  ['Immediate', 'True', false],
] as const)(
  'with %s and Ready=%s, a clone is read on the node of its source: %s',
  async ([volumeBindingMode, status, isPinned]) => {
    const required = {
      nodeSelectorTerms: [{ matchExpressions: [{ key: 'node', operator: 'In', values: ['a'] }] }],
    };
    const objects = [
      { ...anObject('StorageClass', 'lvm', { apiVersion: 'storage.k8s.io/v1' }), volumeBindingMode },
      anObject('Node', 'a', {
        metadata: { labels: { node: 'a' } },
        status: { conditions: [{ type: 'Ready', status }] },
      }),
    ];
    const clone = {
      claim: anObject('PersistentVolumeClaim', 'shop/files', { spec: { storageClassName: 'lvm' } }),
      driver: 'lvm',
      properties: driverProperties('lvm', undefined),
      snapshotClass: 'lvm',
      taken: { handle: '7', cutAt: instant(0) } as TakenSnapshot,
      all: [],
    };
    const volume = anObject('PersistentVolume', 'files', { spec: { nodeAffinity: { required } } });

    await copyUnused({}, { clone, volume }, objects);

    expect(objects.at(-1)?.kind).toBe('Pod');
    expect(at(objects.at(-1), 'spec', 'affinity', 'nodeAffinity')).toEqual(
      isPinned ? { requiredDuringSchedulingIgnoredDuringExecution: required } : undefined,
    );
  },
);

test('damage that only an overlay meets is recorded, and no overlay counts until a copy has repaired it', async () => {
  const [store, result] = [aStore(), failure('RepositoryDamaged', 'pack 1234 does not exist')];
  const overlay = { base: BACKED_UP as object as ResticCopy, paths: ['pg_wal'], files: {} };

  await copyUnused({ store, result }, { overlay });

  expect(await readHealth(store, 'dr.shop/shop.files', signal)).toEqual({ damage: result.detail });
  expect(await copyUnused({ store }, { overlay })).toContain(result.detail);
});
