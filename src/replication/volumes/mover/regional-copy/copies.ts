/**
 * Keeps copies of recovery points in the recovery region, so that a failover does not need the store. A copy is read
 * with the same checks of signature and digests as the original, and one that fails them counts as absent. A new copy
 * never overwrites one that is still needed.
 */
import { firstFew } from '../../../../domain/base/first-few.ts';
import type { Clock } from '../../../../domain/base/time.ts';
import { keptPoints } from '../../../../domain/data/points/last-good-data.ts';
import { newestFirst } from '../../../../domain/data/points/point-order.ts';
import { type Data, mayDelete } from '../../../../domain/executions/deletion/may-delete.ts';
import type { Cluster } from '../../../../system/kube/cluster.ts';
import type { Memory } from '../../../../system/memory/size-limits.ts';
import type { Log } from '../../../../system/runtime/log.ts';
import { type Store, StoreError } from '../../../../system/store/store.ts';
import {
  type CopyState,
  PointDamagedError,
  type PublishedPoint,
  type RegionalCopies,
  type WantedCopies,
} from '../../../engine.ts';
import { manifestKey, storedArchiveKey } from '../../../points/layout.ts';
import { summaryOf } from '../../../points/list.ts';
import { parseManifestFile } from '../../../points/manifest-file.ts';
import { isOwn } from '../../../points/ownership-marker.ts';
import { checkArchive, openPoint } from '../../../points/points.ts';
import { retainer } from '../../../points/retain.ts';
import type { PointOwner } from '../../kinds.ts';
import { settingsIn } from '../access.ts';
import { notPrefilled } from '../staging/prefilled-data.ts';
import { clearSlot, MAX_COPY_BYTES, type PointFiles, readSlot, type Slot, writeSlot } from './slots.ts';

interface Context {
  readonly store: Store;
  readonly region: Cluster;
  readonly creator: PointOwner;
  readonly memory: Memory | undefined;
  readonly clock: Pick<Clock, 'now'>;
  readonly log: Log;
}

interface Copy extends PublishedPoint {
  readonly files: PointFiles;
  readonly index: number;
}

/** One each for the newest point, the point that the pre-filled volumes hold, the departure point and the last good one. */
const slotsOf = ({ region, creator: { owner } }: Context): readonly Slot[] =>
  [0, 1, 2, 3].map((index) => ({ region, owner, index }));

export const regionalCopies = (context: Context): RegionalCopies => ({
  sync: (wanted, signal) => sync(wanted, context, signal),
  complete: async (signal) => completeAmong(await intactCopies(context, signal), context, signal),
  open: async (name, signal) => {
    const copy = (await intactCopies(context, signal)).find(({ files }) => files.name === name);
    return (
      copy &&
      openPoint(storeWith(copy.files, context), name, signal, copy.digest, retainer(context.memory, name))
    );
  },
  remove: async (guard, signal) => {
    for (const slot of slotsOf(context)) await clearIfAllowed(slot, { kind: 'Superseded', guard }, signal);
  },
});

async function clearIfAllowed(slot: Slot, data: Data, signal: AbortSignal): Promise<void> {
  const verdict = mayDelete(slot, data);
  if (verdict.isGranted) await clearSlot(verdict, signal);
}

/** Reading a point gets its manifest whole and its archive in ranges, and nothing else. */
const storeWith = ({ manifest, archive }: PointFiles, { store }: Context): Store => ({
  ...store,
  get: async () => manifest,
  getRange: async (_key, { offset, length }) => archive.subarray(offset, offset + length),
});

/** @returns undefined unless the files are a whole point of this scenario */
async function pointIn(
  files: PointFiles,
  context: Context,
  signal: AbortSignal,
): Promise<PublishedPoint | undefined> {
  const file = await parseManifestFile(files.name, files.manifest, await context.store.keyring?.(signal));
  if (file.kind !== 'valid' || !isOwn(file.point.manifest, context.creator.owner)) return undefined;
  try {
    await checkArchive(storeWith(files, context), file.point.manifest, signal);
    return file.point;
  } catch (error) {
    if (error instanceof PointDamagedError) return undefined;
    throw error;
  }
}

async function intactCopies(context: Context, signal: AbortSignal): Promise<readonly Copy[]> {
  const read = async (slot: Slot): Promise<readonly Copy[]> => {
    const files = await readSlot(slot, signal);
    if (files === undefined) return [];
    const point = await pointIn(files, context, signal);
    if (point !== undefined) return [{ ...point, files, index: slot.index }];
    context.log.warn(
      { cluster: context.region.name, point: files.name },
      'a regional copy is damaged, or needs another recovery key',
    );
    return [];
  };
  return (await Promise.all(slotsOf(context).map(read))).flat();
}

async function completeAmong(copies: readonly Copy[], context: Context, signal: AbortSignal) {
  const incoming = copies.filter(({ manifest }) => manifest.sourceRegion !== context.region.name);
  const lacking = await Promise.all(incoming.map(({ manifest }) => notPrefilled(manifest, context, signal)));
  return newestFirst(incoming.filter((_, index) => lacking[index]?.length === 0).map(summaryOf));
}

async function sync(
  { newest, departure, lastGood, listed, guard }: WantedCopies,
  context: Context,
  signal: AbortSignal,
): Promise<CopyState | undefined> {
  if ((await settingsIn(context.region, signal)) === undefined) return undefined;
  const copies = await intactCopies(context, signal);
  const copyOf = (name: string | undefined) => copies.find(({ files }) => files.name === name);
  const known = copies.filter(({ files }) => listed.has(files.name));
  const [fallback] = await completeAmong(known, context, signal);
  const needed = new Set([newest, departure, lastGood, fallback?.name].map((name) => copyOf(name)?.index));
  const isHeld = ({ index }: Slot) => keptPoints(guard).some((name) => copyOf(name)?.index === index);
  const free = slotsOf(context)
    .filter(({ index }) => !needed.has(index))
    .toSorted((a, b) => Number(isHeld(a)) - Number(isHeld(b)));
  const ensure = async (name: string): Promise<PublishedPoint | string> => {
    const existing = copyOf(name);
    if (existing !== undefined) return existing;
    const point = await download(name, context, signal);
    if (typeof point === 'string') return point;
    const slot = free.shift();
    if (slot === undefined) throw new Error('there is no free slot for a regional copy');
    await writeSlot(slot, point.files, signal);
    return point;
  };
  const point = await ensure(newest);
  const departed = departure === undefined ? undefined : await ensure(departure);
  // A failover continues without the departure point, and reports that.
  if (typeof departed === 'string')
    context.log.warn({ problem: departed }, 'the departure point has no regional copy');
  // Without the store, a copy that only lacks its recovery key could not be made again.
  if (typeof point === 'string') return { problem: point };
  const kept =
    lastGood === undefined || [newest, departure].includes(lastGood) ? undefined : await ensure(lastGood);
  if (typeof kept === 'string')
    context.log.warn({ problem: kept }, 'the last good point has no regional copy');
  for (const slot of free)
    await clearIfAllowed(
      slot,
      { kind: 'Point', isHeld: isHeld(slot), isListed: false, need: undefined },
      signal,
    );
  const lacking = await notPrefilled(point.manifest, context, signal, context.clock.now());
  return {
    problem:
      lacking.length === 0
        ? undefined
        : `the newest data of ${firstFew(lacking, 3)} is not pre-filled, or was not verified in the last two hours. See status.volumes, and check that the region has the operator's mover image`,
  };
}

/** @returns why the point cannot be copied, if so */
async function download(
  name: string,
  context: Context,
  signal: AbortSignal,
): Promise<Omit<Copy, 'index'> | string> {
  const { store } = context;
  const unreadable = `recovery point ${name} in ${store.location} is missing, is damaged or needs another recovery key`;
  try {
    const manifest = await store.get(manifestKey(name), signal);
    const file = manifest && (await parseManifestFile(name, manifest, await store.keyring?.(signal)));
    if (manifest === undefined || file?.kind !== 'valid') return unreadable;
    const tooLarge = `recovery point ${name} exceeds the limit of ${MAX_COPY_BYTES / 2 ** 20} MiB for a regional copy. Split the scenario, or exclude large objects`;
    const room = MAX_COPY_BYTES - manifest.length;
    if (file.point.manifest.archive.bytes > room) return tooLarge;
    const archive = await store.getRange(
      storedArchiveKey(file.point.manifest),
      { offset: 0, length: room + 1 },
      signal,
    );
    if (archive === undefined) return unreadable;
    if (archive.length > room) return tooLarge;
    const files = { name, manifest, archive };
    const point = await pointIn(files, context, signal);
    return point === undefined ? unreadable : { ...point, files };
  } catch (error) {
    if (!(error instanceof StoreError) || signal.aborted) throw error;
    return error.message;
  }
}
