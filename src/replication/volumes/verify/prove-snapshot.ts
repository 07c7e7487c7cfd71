/**
 * This file reads from the recovery region whether a claim that was restored from a snapshot has
 * its data, notes on a claim that it has, and then removes what it was filled from. Until then
 * those objects are the proof, so they stay.
 */
import { type KubeObject, parseRefKey } from '../../../api/object.ts';
import type { PointManifest, PointVolume } from '../../../domain/protection/point.ts';
import {
  classifyEvidence,
  DATA_ANNOTATION,
  type Evidence,
  type Expected,
  noteOf,
} from '../../../domain/volumes/evidence.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { groupOf } from '../fill/import.ts';
import { removeImport } from '../fill/provide-import.ts';
import { CLAIM, contentName, getOne, restoredName, selectorOf, typeOf } from '../kinds.ts';
import { chainOf, unboundChain } from './evidence-chain.ts';
import { strangerOf } from './own-volume.ts';
import type { ProofTarget } from './shared-lists.ts';

/** @throws KubeError */
export async function proveSnapshot(
  volume: PointVolume,
  manifest: PointManifest,
  to: ProofTarget,
  signal: AbortSignal,
): Promise<Evidence> {
  return (await stillPending(volume, manifest, to, signal)) ?? prove(volume, manifest, to.target, signal);
}

/** @returns undefined when the point has no snapshot for the claim */
function expectedOf(
  { claim, snapshot }: PointVolume,
  manifest: PointManifest,
  region: string,
): Expected | undefined {
  const { name: point } = manifest;
  const { namespace, name } = parseRefKey(claim) ?? {};
  if (snapshot === undefined || namespace === undefined || name === undefined) return undefined;
  return {
    snapshot: restoredName(manifest, region, { name }),
    content: contentName('restore', point, { namespace, name }),
    handle: snapshot.handle,
    note: noteOf(snapshot),
  };
}

/**
 * Says that a claim has to be waited for, which is nearly always so and is seen for many by a
 * few lists. Whatever ends the wait must be so now, and is looked at by itself.
 */
async function stillPending(
  volume: PointVolume,
  manifest: PointManifest,
  { target, lists }: ProofTarget,
  signal: AbortSignal,
): Promise<Evidence | undefined> {
  const { name: point, scenario } = manifest;
  const expected = expectedOf(volume, manifest, target.name);
  const { namespace, name } = parseRefKey(volume.claim) ?? {};
  if (expected === undefined || namespace === undefined || name === undefined) return undefined;
  const contents = selectorOf({ owner: scenario }, 'restore', point);
  const chain = await unboundChain({ namespace, name }, expected, contents, lists, signal);
  const evidence = chain && classifyEvidence(chain, expected);
  return evidence?.kind === 'pending' ? evidence : undefined;
}

async function prove(
  volume: PointVolume,
  manifest: PointManifest,
  target: Cluster,
  signal: AbortSignal,
): Promise<Evidence> {
  const { volumes = [] } = manifest;
  const expected = expectedOf(volume, manifest, target.name);
  const { namespace = '', name = '' } = parseRefKey(volume.claim) ?? {};
  const claim = await getOne(target, CLAIM, { namespace, name }, signal);
  if (expected === undefined || claim === undefined)
    return { kind: 'pending', message: 'was applied and is gone: something deletes it' };
  const chain = await chainOf(claim, expected, target, signal);
  const evidence = classifyEvidence(chain, expected);
  if (evidence.kind !== 'proven') return evidence;
  if (claim.metadata.annotations?.[DATA_ANNOTATION] !== expected.note) {
    // A claim that asks for a snapshot is given a free volume like any other.
    const stranger = await strangerOf(claim, target, signal);
    if (stranger !== undefined) return stranger;
    await noteOn(claim, expected, target, signal);
  }
  const { content, snapshot } = expected;
  const ref = { namespace, name: snapshot };
  // Its policy is Retain, so the snapshot itself stays: the point has it still.
  await removeImport({ content, ref, group: groupOf(volume, volumes) }, target, signal);
  return evidence;
}

async function noteOn(
  claim: KubeObject,
  expected: Expected,
  target: Cluster,
  signal: AbortSignal,
): Promise<void> {
  const type = await typeOf(target, CLAIM, signal);
  const { namespace = '', name, uid, resourceVersion } = claim.metadata;
  if (type === undefined) return;
  // It is bound to the claim that was looked at: another one of this name was not.
  const metadata = { uid, resourceVersion, annotations: { [DATA_ANNOTATION]: expected.note } };
  await target.mergePatch(type, { namespace, name }, { metadata }, signal);
}
