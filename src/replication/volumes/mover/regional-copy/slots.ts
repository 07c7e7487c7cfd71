/**
 * Stores the two files of a recovery point, byte for byte, in a series of Secrets called a slot. The first Secret
 * describes the content and is written last. The names are fixed and reused, because a recovery region need not
 * permit deleting Secrets.
 */
import { z } from 'zod';
import { parseJson, textAt } from '../../../../api/fields.ts';
import { FIELD_MANAGER, SCENARIO_LABEL, scenarioLabel } from '../../../../api/ownership.ts';
import { mayDelete, type Permit } from '../../../../domain/executions/deletion/may-delete.ts';
import { MOVER_NAMESPACE, regionalCopyPrefix } from '../../../../domain/objects/own-names.ts';
import type { Cluster } from '../../../../system/kube/cluster.ts';
import { KubeError } from '../../../../system/kube/errors.ts';
import { SECRETS } from '../../../../system/kube/resource-types.ts';
import { sha256 } from '../../../objects/digest.ts';
import type { Owner } from '../../../points/ownership-marker.ts';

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

export interface Slot {
  readonly region: Cluster;
  readonly owner: Owner;
  readonly index: number;
}

export interface PointFiles {
  readonly name: string;
  readonly manifest: Uint8Array;
  readonly archive: Uint8Array;
}

function keyOf({ owner: { namespace, name, uid, objective = uid }, index }: Slot, part: number) {
  const id = sha256(Buffer.from(`${objective}/${name}`)).slice(0, 16);
  return { namespace: MOVER_NAMESPACE, name: `${regionalCopyPrefix(namespace)}${id}.${index}-${part}` };
}

/** The files are not checked. @returns undefined if the slot is empty. @throws KubeError */
export async function readSlot(slot: Slot, signal: AbortSignal): Promise<PointFiles | undefined> {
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
export async function clearSlot(permit: Permit<Slot>, signal: AbortSignal, from = 0): Promise<void> {
  const { subject: slot } = permit;
  const secret = await slot.region.get(SECRETS, keyOf(slot, from), signal);
  if ((textAt(secret, 'data', 'part') ?? '') === '') return;
  // The last part goes first, so that an interruption leaves no gap.
  await clearSlot(permit, signal, from + 1);
  try {
    await slot.region.remove(SECRETS, keyOf(slot, from), signal);
  } catch (error) {
    if (!(error instanceof KubeError) || error.code !== 'Forbidden') throw error;
    await writePart(slot, from, '', '', signal);
  }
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
