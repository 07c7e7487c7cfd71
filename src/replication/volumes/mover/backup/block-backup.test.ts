import { expect, test } from 'vitest';
import { EMPTY_STORE } from '../../../../../test/support/dr-execution/world.ts';
import { never } from '../../../../../test/support/hooks/region.ts';
import { manualClock } from '../../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../../test/support/objects.ts';
import { silent } from '../../../../../test/support/silent-log.ts';
import { minutes, toRfc3339 } from '../../../../domain/base/time.ts';
import { mayLackBlocks } from '../../../../domain/data/mover/block-copy.ts';
import { createSlots } from '../../../../system/runtime/slots.ts';
import { readHealth } from '../../../points/repositories.ts';
import type { MoverAccess } from '../access.ts';
import { recordInJournal } from '../staging/follow-fill.ts';
import type { Staging } from '../staging/staging-request.ts';
import { type BlockRequest, blockOperation, planBlocks, recordBlocks } from './block-backup.ts';

const clock = manualClock();
const now = clock.now();
const repository = 'dr.shop/disk';
const aCopy = (blocks: object) => ({
  repository,
  snapshot: 's',
  bytes: 2 ** 30,
  fullReadAt: toRfc3339(now),
  blocks: { base: { volume: 'v', handle: 'before' }, ...blocks },
});
/** As 0.3.0 recorded a first copy with tracking. */
const RELEASED = { verifiedSince: 0, trackedAt: now - 1 };

function aSite() {
  const memory = memoryCluster('eu-west', {
    '': ['PersistentVolumeClaim'],
    'cbt.storage.k8s.io': ['SnapshotMetadataService'],
  });
  memory.put({
    apiVersion: 'cbt.storage.k8s.io/v1',
    kind: 'SnapshotMetadataService',
    metadata: { name: 'rbd' },
    spec: { address: 'a', audience: 'b', caCert: 'c' },
  });
  const files = new Map<string, Uint8Array>();
  const store = {
    ...EMPTY_STORE,
    get: async (key: string) => (key.includes('/snapshots/') ? new Uint8Array(1) : files.get(key)),
    put: async (key: string, body: Uint8Array) => files.set(key, body),
  };
  const access = {
    region: memory.cluster,
    mover: { clock, log: silent, store, slots: createSlots() },
  } as unknown as MoverAccess;
  const copy = async (parent: object | undefined, omittedAt?: number) => {
    const request = {
      repository,
      users: [],
      volume: { metadata: { uid: 'v' } },
      clone: { driver: 'rbd', taken: { handle: 'now' } },
      parent: parent && { restic: aCopy(parent) },
    } as unknown as BlockRequest;
    const plan = await planBlocks(request, access, never);
    const operation = blockOperation(plan, 'clone', now, minutes(60));
    const wasFullRead = operation.tracking === undefined || omittedAt !== undefined;
    const result = {
      kind: 'BackedUp',
      snapshot: 't',
      bytes: 1,
      bytesUploaded: 1,
      wasFullRead,
      omittedAt,
    } as const;
    const finished = { result, pass: { fullReadAt: toRfc3339(now) }, startedAt: now };
    return { ...operation, blocks: await recordBlocks(plan, finished, request, access.mover, never) };
  };
  const isMarked = async () =>
    mayLackBlocks(RELEASED.trackedAt, (await readHealth(access.mover.store, repository, never)).omissions);
  return { memory, access, copy, isMarked };
}

test('a first copy reads every block, and the second is tracked from it', async () => {
  const { copy } = aSite();
  const first = await copy(undefined);
  expect(first.tracking).toBeUndefined();
  expect(await copy(first.blocks)).toMatchObject({ tracking: { base: 'now' }, sweep: { untilBytes: 0 } });
});

test.for([
  [undefined, false],
  [4096, true],
] as const)(
  'an image that was never compared is swept at once; an omission at %s marks its points: %s',
  async ([omittedAt, expected]) => {
    const { copy, isMarked } = aSite();
    const { sweep, blocks } = await copy(RELEASED, omittedAt);
    expect([sweep, blocks.verifiedSince, await isMarked()]).toEqual([{ after: '' }, now, expected]);
  },
);

test.for([
  [RELEASED, true],
  [{ verifiedSince: 1 }, false],
] as const)(
  'a refresh of %j that differs from the source marks the point and ends tracking: %s',
  async ([blocks, expected]) => {
    const { memory, access, copy, isMarked } = aSite();
    const staged = anObject('PersistentVolumeClaim', 'disk');
    memory.put(staged);
    const staging = {
      ...access,
      restic: aCopy(blocks),
      claim: staged,
      point: { manifest: {} },
      purpose: 'Refresh',
    } as unknown as Staging;
    const result = { kind: 'Restored', snapshot: 's', bytesWritten: 1, differsFromSource: true } as const;

    await recordInJournal(result, { pod: anObject('Pod', 'disk'), staged }, staging, never);

    expect([await isMarked(), (await copy(blocks)).tracking === undefined]).toEqual([expected, expected]);
  },
);
