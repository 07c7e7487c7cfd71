import { expect, test } from 'vitest';
import { EMPTY_STORE, openPoint } from '../../../../../test/support/dr-execution/world.ts';
import { never } from '../../../../../test/support/hooks/region.ts';
import { manualClock } from '../../../../../test/support/manual-clock.ts';
import { type MemoryCluster, memoryCluster } from '../../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../../test/support/objects.ts';
import { silent } from '../../../../../test/support/silent-log.ts';
import { aKey, keyringOf } from '../../../../../test/support/store/keyring.ts';
import {
  FILLING_ANNOTATION,
  HANDOVER_ANNOTATION,
  OLDER_DATA_ANNOTATION,
} from '../../../../domain/data/mover/fill-journal.ts';
import { failure } from '../../../../domain/data/mover/task.ts';
import { pvcNameFromKey } from '../../../../domain/data/volumes/unprotected.ts';
import type { PointVolume } from '../../../../domain/objects/point-format/point.ts';
import { keySecretData } from '../../../../domain/objects/point-format/recovery-key.ts';
import { PODS } from '../../../../system/kube/resource-types.ts';
import { createSlots } from '../../../../system/runtime/slots.ts';
import { createTransfers } from '../../transfers.ts';
import { moverMarks } from '../marks.ts';
import { advanceOrFallBack } from './fallback.ts';

const key = await aKey();
const creator = { owner: { namespace: 'dr', name: 'shop', uid: 'u' }, store: 'here' };
/** A replica, and the primary's data and log. A copy is named after its PVC and point, such as `b3`. */
const NAMES = ['a', 'b', 'c'];
const volumesOf = (point: number, primary = 'db-0') =>
  NAMES.map((name) => {
    const pod = name === 'a' ? 'db-1' : 'db-0';
    const health = { isHealthy: true, role: pod === primary ? 'primary' : 'replica' } as const;
    const stored = {
      key: key.id,
      root: { uid: 0, gid: 0, mode: 0 },
      bytes: 1,
      bytesUploaded: 1,
      fullReadAt: '',
    };
    return {
      claim: `PersistentVolumeClaim/shop/${name}`,
      strategy: 'Mover',
      reason: '',
      instant: String(point),
      consistencyGroup: 'db',
      databases: [{ profile: 'ledger', pod, container: 'db', mounts: [], paths: [], health }],
      restic: { ...stored, repository: `dr.shop/${name}`, snapshot: `${name}${point}`.repeat(32) },
    } satisfies PointVolume;
  });
const object = (claim: string) => anObject('PersistentVolumeClaim', pvcNameFromKey(claim));
const point = { ...openPoint(), manifest: { ...openPoint().manifest, volumes: volumesOf(3) }, object };
const clock = { ...manualClock(), sleep: () => Promise.resolve() };
const mover = {
  clock,
  log: silent,
  random: () => 0.5,
  secrets: async () => keySecretData(keyringOf([key])),
  slots: createSlots(),
  transfers: createTransfers(clock, () => undefined),
  renewals: new Map(),
  autoscalingOf: () => undefined,
  store: { ...EMPTY_STORE, get: async () => undefined },
  bucket: { gcs: { bucket: 'points' } },
};

function regionWithStagingVolumes(): MemoryCluster {
  const region = memoryCluster('eu-north', {
    '': ['Pod', 'Secret', 'ConfigMap', 'PersistentVolume', 'PersistentVolumeClaim'],
  });
  region.put(anObject('ConfigMap', 'antipode-data/antipode-mover', { data: { image: 'antipode' } }));
  for (const name of NAMES)
    region.put(
      anObject('PersistentVolumeClaim', `antipode-data/${name}`, {
        metadata: { ...moverMarks(creator, 'staging', 'p', `dr.shop/${name}`) },
        spec: { volumeName: name },
        status: { phase: 'Bound' },
      }),
      anObject('PersistentVolume', name, {
        metadata: { annotations: { 'pv.kubernetes.io/provisioned-by': 'csi' } },
        spec: { claimRef: { namespace: 'antipode-data', name } },
        status: { phase: 'Available' },
      }),
    );
  return region;
}

function endPods(region: MemoryCluster, damaged: string): void {
  for (const { metadata } of region.all(PODS)) {
    const staged = region.objects.get(`PersistentVolumeClaim/antipode-data/${metadata.name}`);
    const snapshot = staged?.metadata.annotations?.[FILLING_ANNOTATION] ?? '';
    const result = damaged.includes(snapshot.slice(0, 2))
      ? failure('RepositoryDamaged', 'a pack is missing')
      : { kind: 'Restored', snapshot, bytesWritten: 1 };
    const state = { terminated: { reason: 'Completed', message: JSON.stringify(result) } };
    region.setStatus(`Pod/antipode-data/${metadata.name}`, { containerStatuses: [{ name: 'mover', state }] });
  }
  for (const name of region.objects.keys()) if (name.startsWith('Secret/')) region.remove(name);
}

/** Restores one PVC after the other, until one fails. @returns the copies that were handed over */
async function failOver(
  damaged: string,
  points = [volumesOf(2), volumesOf(1)],
  region = regionWithStagingVolumes(),
) {
  const common = {
    mover,
    creator,
    point,
    region: region.cluster,
    volumes: undefined,
    purpose: 'HandOver',
  } as const;
  const pending = volumesOf(3).filter(({ claim }) => !region.objects.has(claim));
  let error: string | undefined;
  for (let pass = 0; pass < 100 && pending[0] !== undefined && error === undefined; pass += 1) {
    const staging = { ...common, claim: object(pending[0].claim), restic: pending[0].restic };
    const state = await advanceOrFallBack(staging, { earlier: async () => points }, never);
    if (state.kind === 'reserved') pending.shift();
    if (state.kind === 'failed') error = state.message;
    endPods(region, damaged);
  }
  const copies = NAMES.flatMap((name) => {
    const { annotations = {} } = region.objects.get(`PersistentVolume/${name}`)?.metadata ?? {};
    return HANDOVER_ANNOTATION in annotations ? name + (annotations[OLDER_DATA_ANNOTATION] ?? '3') : [];
  });
  return { copies: copies.join(' '), error };
}

test.each([
  ['', 'a3 b3 c3'],
  ['a3', 'a2 b3 c3'],
  ['c3', 'a2 b2 c2'],
  ['c3 a2', 'a1 b2 c2'],
  ['c3 b2', 'a1 b1 c1'],
])('with the damaged copies "%s", a database gets %s', async (damaged, copies) => {
  expect(await failOver(damaged)).toEqual({ copies });
});

const REFUSED = { copies: '', error: expect.stringContaining('--point') };

test.each([
  ['lacks a member', volumesOf(2).slice(1)],
  ['has another primary', volumesOf(2, 'db-1')],
])('no volume is handed over if the earlier point %s', async (_what, volumes) => {
  expect(await failOver('c3', [volumes])).toEqual(REFUSED);
});

test('a primary does not fall back behind a replica that is already restored', async () => {
  const region = regionWithStagingVolumes();
  region.put(object('PersistentVolumeClaim/shop/a'));

  expect(await failOver('b3', undefined, region)).toEqual(REFUSED);
});
