import { expect, test } from 'vitest';
import { EMPTY_STORE, openPoint } from '../../../../../test/support/dr-execution/world.ts';
import { never } from '../../../../../test/support/hooks/region.ts';
import { manualClock } from '../../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../../test/support/objects.ts';
import { silent } from '../../../../../test/support/silent-log.ts';
import { aKey, keyringOf } from '../../../../../test/support/store/keyring.ts';
import { at } from '../../../../api/fields.ts';
import { instant, minutes, toRfc3339 } from '../../../../domain/base/time.ts';
import { COMPARED_ANNOTATION, HOLDS_ANNOTATION } from '../../../../domain/data/mover/fill-journal.ts';
import { STARTED_ANNOTATION } from '../../../../domain/data/mover/pod.ts';
import { requestedBytes, SUCCEEDS_ANNOTATION } from '../../../../domain/data/mover/staging-size.ts';
import { evidencePatch } from '../../../../domain/data/mover/volume-evidence.ts';
import { keySecretData } from '../../../../domain/objects/point-format/recovery-key.ts';
import { PERSISTENT_VOLUMES, PODS, PVCS } from '../../../../system/kube/resource-types.ts';
import { createSlots } from '../../../../system/runtime/slots.ts';
import { StoreError } from '../../../../system/store/store.ts';
import { createTransfers } from '../../transfers.ts';
import { moverMarks } from '../marks.ts';
import { advance } from './advance.ts';
import { reserve } from './hand-over.ts';
import { notPrefilled } from './prefilled-data.ts';
import { whyUnsuitable } from './staging.ts';
import type { Staging } from './staging-request.ts';

const key = await aKey();
const creator = { owner: { namespace: 'dr', name: 'shop', uid: 'u' }, store: 'here' };
const restic = {
  repository: 'dr.shop/db',
  snapshot: 'a'.repeat(64),
  key: key.id,
  root: { uid: 0, gid: 0, mode: 0 },
  bytes: 1,
  bytesUploaded: 1,
  fullReadAt: '',
};
const sized = (gibibytes: number) => ({
  storageClassName: 'local',
  resources: { requests: { storage: `${gibibytes}Gi` } },
});

const STORAGE = { apiVersion: 'storage.k8s.io/v1' };

interface Situation {
  /** In GiB: the PVC's request, and the capacity of its volume in the source. */
  readonly request: number;
  readonly capacity: number;
  /** The size of a staging PVC that gets no volume. */
  readonly pending?: number;
  readonly hasOld?: boolean;
  readonly free?: number;
  readonly isReadBack?: boolean;
}

/** The old volume has 10 GiB, and is complete. */
function situation(
  { request, capacity, pending, hasOld = true, free, isReadBack }: Situation,
  purpose: Staging['purpose'],
) {
  const clock = manualClock();
  const now = clock.now();
  const memory = memoryCluster('eu-north', {
    '': ['Node', 'Pod', 'Secret', 'ConfigMap', 'Event', 'PersistentVolume', PVCS.kind],
    'storage.k8s.io': ['StorageClass', 'CSIStorageCapacity'],
  });
  const { labels } = moverMarks(creator, 'staging', 'p', restic.repository);
  const rotation = { startedAt: now, count: 1, done: 0, ...(isReadBack === true && { readAt: now }) };
  const evidence = evidencePatch({
    rotation,
    seenAt: now,
    equal: { snapshot: restic.snapshot, fingerprint: 'f' },
  });
  memory.put(
    anObject('ConfigMap', 'antipode-data/antipode-mover', { data: { image: 'antipode' } }),
    anObject('Node', 'a'),
    anObject('StorageClass', 'local', STORAGE),
  );
  if (free !== undefined)
    memory.put({
      ...anObject('CSIStorageCapacity', 'kube-system/a', STORAGE),
      storageClassName: 'local',
      nodeTopology: {},
      capacity: `${free}Gi`,
    });
  if (hasOld)
    memory.put(
      anObject(PVCS.kind, 'antipode-data/old', {
        metadata: { labels, annotations: { [HOLDS_ANNOTATION]: restic.snapshot, ...evidence } },
        spec: { ...sized(10), volumeName: 'disk' },
        status: { phase: 'Bound' },
      }),
      anObject('PersistentVolume', 'disk', {
        metadata: { annotations: { 'pv.kubernetes.io/provisioned-by': 'disks' } },
        spec: { capacity: { storage: '10Gi' } },
      }),
    );
  if (pending !== undefined) {
    const annotations = { [STARTED_ANNOTATION]: toRfc3339(instant(now - minutes(60))) };
    const volumes = [{ name: 'task', secret: { secretName: 'task' } }];
    memory.put(
      anObject(PVCS.kind, 'antipode-data/next', {
        metadata: { labels, annotations: { [SUCCEEDS_ANNOTATION]: 'old' } },
        spec: sized(pending),
      }),
      anObject('Pod', 'antipode-data/next', {
        metadata: { labels, annotations },
        spec: { volumes },
        status: { phase: 'Pending' },
      }),
      anObject('Secret', 'antipode-data/task'),
    );
  }
  const volume = { name: 'source', spec: { capacity: { storage: `${capacity}Gi` } } };
  const volumes = [
    { claim: 'PersistentVolumeClaim/shop/db', strategy: 'Mover' as const, reason: '', restic, volume },
  ];
  const manifest = { ...openPoint().manifest, volumes };
  const mover = {
    clock,
    log: silent,
    random: () => 0.5,
    secrets: async () => keySecretData(keyringOf([key])),
    slots: createSlots(),
    transfers: createTransfers(clock, () => undefined),
    renewals: new Map(),
    autoscalingOf: () => undefined,
    store: { ...EMPTY_STORE, get: async () => new TextEncoder().encode(JSON.stringify({ rotation })) },
    bucket: { gcs: { bucket: 'points' } },
  };
  const claim = anObject(PVCS.kind, 'shop/db', { spec: sized(request) });
  const staging = {
    mover,
    creator,
    region: memory.cluster,
    point: { ...openPoint(), manifest },
    claim,
    restic,
    volumes: undefined,
    purpose,
  };
  return { memory, staging, manifest, now };
}

test.for<[string, Staging['purpose'], Situation, string[]]>([
  ['a larger PVC gets a successor', 'Refresh', { request: 15, capacity: 15 }, ['10', '15 with a Pod']],
  ['so does a smaller one', 'Refresh', { request: 5, capacity: 5 }, ['10', '5 with a Pod']],
  [
    'a corrected typo replaces the successor',
    'Refresh',
    { request: 20, capacity: 10, pending: 2000 },
    ['10', '20 with a Pod'],
  ],
  ['a reverted one removes it', 'Refresh', { request: 10, capacity: 10, pending: 2000 }, ['10']],
  [
    'a full pool gives up the old volume',
    'Refresh',
    { request: 15, capacity: 15, pending: 15, free: 8, isReadBack: true },
    ['15 with a Pod'],
  ],
  [
    'unless the copy is unread',
    'Refresh',
    { request: 15, capacity: 15, pending: 15, free: 8 },
    ['10', '15 with a Pod'],
  ],
  [
    'or that would not help',
    'Refresh',
    { request: 15, capacity: 15, pending: 15, free: 2, isReadBack: true },
    ['10', '15 with a Pod'],
  ],
  [
    'or it is as large as in the source',
    'Refresh',
    { request: 15, capacity: 10, pending: 15, free: 8, isReadBack: true },
    ['10', '15 with a Pod'],
  ],
  [
    'a failover ignores a resize that never happened',
    'HandOver',
    { request: 2000, capacity: 10 },
    ['10 with a Pod'],
  ],
  [
    'also without a pre-filled volume',
    'HandOver',
    { request: 2000, capacity: 10, pending: 2000, hasOld: false },
    ['10 with a Pod'],
  ],
  [
    'it takes a small volume if no other is provisioned',
    'HandOver',
    { request: 15, capacity: 15, pending: 15 },
    ['10 with a Pod', '15 with a Pod'],
  ],
  ['and otherwise keeps it aside', 'HandOver', { request: 15, capacity: 15 }, ['10', '15 with a Pod']],
])('%s', async ([, purpose, given, expected]) => {
  const { memory, staging } = situation(given, purpose);
  for (let step = 0; step < 3; step += 1) await advance(staging, never);

  const pods = memory.all(PODS).map(({ metadata }) => metadata.name);
  expect(
    memory
      .all(PVCS)
      .map(
        (pvc) => `${requestedBytes(pvc) / 2 ** 30}${pods.includes(pvc.metadata.name) ? ' with a Pod' : ''}`,
      ),
  ).toEqual(expected);
});

test.for([
  ['resized', 15, []],
  ['moved to another node', 10, ['PersistentVolumeClaim/shop/db']],
] as const)('whether the status counts a volume that is being %s', async ([, pending, expected]) => {
  const { staging, manifest, now } = situation({ request: pending, capacity: pending, pending }, 'Refresh');

  expect(await notPrefilled(manifest, staging, never, now)).toEqual(expected);
});

test('a failover keeps the small volume that it has compared, also after it has dropped the successor', async () => {
  const { memory, staging, now } = situation({ request: 15, capacity: 15 }, 'HandOver');
  const metadata = { annotations: { [COMPARED_ANNOTATION]: toRfc3339(now) } };
  await memory.cluster.mergePatch(PVCS, { namespace: 'antipode-data', name: 'old' }, { metadata }, never);

  expect(
    await whyUnsuitable(memory.all(PVCS)[0] ?? staging.claim, undefined, staging, never),
  ).toBeUndefined();
});

const withModes = (accessModes: readonly string[]) =>
  anObject(PVCS.kind, 'shop/db', { spec: { ...sized(10), accessModes } });

test.for([
  [['ReadOnlyMany'], ['ReadWriteOnce']],
  [['ReadOnlyMany', 'ReadWriteMany'], ['ReadWriteMany']],
] as const)(
  'a %s PVC is pre-filled as %s, instead of a read-only one without a volume',
  async ([asked, filled]) => {
    const { memory, staging } = situation({ request: 10, capacity: 10, hasOld: false }, 'Refresh');
    const { labels } = moverMarks(creator, 'staging', 'p', restic.repository);
    memory.put({ ...withModes(asked), metadata: { namespace: 'antipode-data', name: 'refused', labels } });

    for (let step = 0; step < 3; step += 1) await advance({ ...staging, claim: withModes(asked) }, never);

    expect(memory.all(PVCS).map((pvc) => at(pvc, 'spec', 'accessModes'))).toEqual([filled]);
  },
);

test('a volume gets the access modes of the PVC that it is reserved for', async () => {
  const { memory, staging } = situation({ request: 10, capacity: 10 }, 'HandOver');
  const volumes = () => memory.all(PERSISTENT_VOLUMES);

  for (const volume of volumes())
    await reserve(volume, { ...staging, claim: withModes(['ReadOnlyMany']) }, never);

  expect(volumes()).toMatchObject([{ spec: { accessModes: ['ReadOnlyMany'] } }]);
});

test('a comparison that gets no credentials names the way to use the pre-filled volume', async () => {
  const { memory, staging } = situation({ request: 10, capacity: 10 }, 'HandOver');
  const old = await memory.cluster.get(PVCS, { namespace: 'antipode-data', name: 'old' }, never);
  if (old === undefined) throw new Error('no pre-filled volume');
  memory.put({ ...old, metadata: { ...old.metadata, annotations: { [HOLDS_ANNOTATION]: restic.snapshot } } });
  const issue = () => Promise.reject(new StoreError('StoreUnavailable', 'no tokens'));
  const bucket = { s3: { bucket: 'points', region: 'eu', forcePathStyle: true } };
  const mover = { ...staging.mover, bucket, store: { ...staging.mover.store, issue } };

  expect(await advance({ ...staging, mover }, never)).toMatchObject({
    kind: 'waiting',
    message: expect.stringMatching(`^no tokens.*${COMPARED_ANNOTATION}=skip`),
  });
});
