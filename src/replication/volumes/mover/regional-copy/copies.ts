/**
 * Keeps copies of recovery points in the recovery region, so that a failover does not need the store. A copy is read
 * with the same checks of signature and digests as the original, and one that fails them counts as absent. A new copy
 * never overwrites one that is still needed.
 */

import { z } from 'zod';
import { parseJson, textAt } from '../../../../api/fields.ts';
import { FIELD_MANAGER, SCENARIO_LABEL, scenarioLabel } from '../../../../api/ownership.ts';
import { firstFew } from '../../../../domain/base/first-few.ts';
import type { Clock } from '../../../../domain/base/time.ts';
import { keptPoints } from '../../../../domain/data/points/last-good-data.ts';
import { newestFirst } from '../../../../domain/data/points/point-order.ts';
import { type Data, mayDelete, type Permit } from '../../../../domain/executions/deletion/may-delete.ts';
import { MOVER_NAMESPACE, regionalCopyPrefix } from '../../../../domain/objects/own-names.ts';
import type { Cluster } from '../../../../system/kube/cluster.ts';
import { unlessForbidden } from '../../../../system/kube/requests.ts';
import { SECRETS } from '../../../../system/kube/resource-types.ts';
import type { Memory } from '../../../../system/memory/size-limits.ts';
import { orError } from '../../../../system/runtime/deadline.ts';
import type { Log } from '../../../../system/runtime/log.ts';
import { type Store, StoreError } from '../../../../system/store/store.ts';
import {
  type CopyState,
  PointDamagedError,
  type PublishedPoint,
  type RegionalCopies,
  type WantedCopies,
} from '../../../engine.ts';
import { sha256 } from '../../../objects/digest.ts';
import { manifestKey, storedArchiveKey } from '../../../points/layout.ts';
import { summaryOf } from '../../../points/list.ts';
import { parseManifestFile } from '../../../points/manifest-file.ts';
import { isOwn, type Owner } from '../../../points/ownership-marker.ts';
import { checkArchive, openPoint, retainer } from '../../../points/points.ts';
import type { PointOwner } from '../../kinds.ts';
import { settingsIn } from '../access.ts';
import { notPrefilled } from '../staging/prefilled-data.ts';

// Stores the two files of a recovery point, byte for byte, in a series of Secrets called a slot. The first Secret
// describes the content and is written last. The names are fixed and reused, because a recovery region need not
// permit deleting Secrets.

/** A Secret holds at most 1 MiB. */
const PART_BYTES = 512 * 1024;
const MAX_PARTS = 16;
/** Every copy is written to the region's etcd, which is not made for large data. */
export const MAX_COPY_BYTES = MAX_PARTS * PART_BYTES;

const CONTENT_ANNOTATION = 'antipode.dev/regional-copy';
const content = z.object({
  name: z.string(),
  manifestBytes: z.int().min(0),
  parts: z.int().min(1).max(MAX_PARTS),
});

interface Slot {
  readonly region: Cluster;
  readonly owner: Owner;
  readonly index: number;
}

interface PointFiles {
  readonly name: string;
  readonly manifest: Uint8Array;
  readonly archive: Uint8Array;
}

function keyOf({ owner: { namespace, name, uid, objective = uid }, index }: Slot, part: number) {
  const id = sha256(Buffer.from(`${objective}/${name}`)).slice(0, 16);
  return { namespace: MOVER_NAMESPACE, name: `${regionalCopyPrefix(namespace)}${id}.${index}-${part}` };
}

/** The files are not checked. @returns undefined if the slot is empty. @throws KubeError */
async function readSlot(slot: Slot, signal: AbortSignal): Promise<PointFiles | undefined> {
  const read = (part: number) => slot.region.get(SECRETS, keyOf(slot, part), signal);
  const first = await read(0);
  const { data } = content.safeParse(parseJson(first?.metadata.annotations?.[CONTENT_ANNOTATION] ?? ''));
  if (data === undefined) return undefined;
  const rest = await Promise.all(Array.from({ length: data.parts - 1 }, (_, index) => read(index + 1)));
  const bytes = Buffer.concat(
    [first, ...rest].map((secret) => Buffer.from(textAt(secret, 'data', 'part') ?? '', 'base64')),
  );
  return {
    name: data.name,
    manifest: bytes.subarray(0, data.manifestBytes),
    archive: bytes.subarray(data.manifestBytes),
  };
}

/** @throws KubeError */
export async function writeSlot(
  slot: Slot,
  { name, manifest, archive }: PointFiles,
  signal: AbortSignal,
): Promise<void> {
  const bytes = Buffer.concat([manifest, archive]);
  const parts = Math.ceil(bytes.length / PART_BYTES);
  const description = JSON.stringify({ name, manifestBytes: manifest.length, parts });
  const partOf = (part: number): string =>
    bytes.toString('base64', part * PART_BYTES, (part + 1) * PART_BYTES);
  await clearSlot(mayDelete(slot, { kind: 'Scratch' }), signal, parts);
  for (let part = 1; part < parts; part += 1) await writePart(slot, part, partOf(part), '', signal);
  await writePart(slot, 0, partOf(0), description, signal);
}

/** Deletes the Secrets, or empties them if that is not permitted. @throws KubeError */
async function clearSlot(permit: Permit<Slot>, signal: AbortSignal, from = 0): Promise<void> {
  const { subject: slot } = permit;
  const secret = await slot.region.get(SECRETS, keyOf(slot, from), signal);
  if ((textAt(secret, 'data', 'part') ?? '') === '') return;
  // The last part goes first, so that an interruption leaves no gap.
  await clearSlot(permit, signal, from + 1);
  const removal = slot.region.remove(SECRETS, keyOf(slot, from), signal);
  if ((await unlessForbidden(removal, 'forbidden')) === 'forbidden')
    await writePart(slot, from, '', '', signal);
}

async function writePart(
  slot: Slot,
  part: number,
  base64: string,
  description: string,
  signal: AbortSignal,
): Promise<void> {
  const metadata = {
    ...keyOf(slot, part),
    labels: { [SCENARIO_LABEL]: scenarioLabel(slot.owner) },
    annotations: { [CONTENT_ANNOTATION]: description },
  };
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata, data: { part: base64 } };
  await slot.region.apply(secret, { fieldManager: FIELD_MANAGER, force: true }, signal);
}

interface Context {
  readonly store: Store;
  readonly region: Cluster;
  readonly creator: PointOwner;
  readonly memory: Memory;
  readonly clock: Pick<Clock, 'now'>;
  readonly log: Log;
}

interface Copy extends PublishedPoint {
  readonly files: PointFiles;
  readonly index: number;
}

/** One each for the newest point, the point that the pre-filled volumes hold, the departure point and the last good one. */
const copySlots = ({ region, creator: { owner } }: Context): readonly Slot[] =>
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
    for (const slot of copySlots(context)) await clearIfAllowed(slot, { kind: 'Superseded', guard }, signal);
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
  const check = checkArchive(storeWith(files, context), file.point.manifest, signal);
  return (await orError(check, PointDamagedError)) === undefined ? file.point : undefined;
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
  return (await Promise.all(copySlots(context).map(read))).flat();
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
  const free = copySlots(context)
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
  const unneeded = { kind: 'Point', isListed: false, need: undefined } as const;
  for (const slot of free) await clearIfAllowed(slot, { ...unneeded, isHeld: isHeld(slot) }, signal);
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
    const range = { offset: 0, length: room + 1 };
    const archive = await store.getRange(storedArchiveKey(file.point.manifest), range, signal);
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
