/** Takes staging volumes out of use without destroying the last good data. domain/data/mover/set-aside.ts has the rules. */
import type { KubeObject } from '../../../../api/object.ts';
import type { Instant } from '../../../../domain/base/time.ts';
import {
  afterFill,
  FILLING_ANNOTATION,
  HOLDS_ANNOTATION,
  LACKS_OWNERS_ANNOTATION,
} from '../../../../domain/data/mover/fill-journal.ts';
import { podState } from '../../../../domain/data/mover/pod.ts';
import { heldContent, predatesLoss } from '../../../../domain/data/mover/set-aside.ts';
import { isSpent } from '../../../../domain/data/mover/staging-state.ts';
import type { MoverResult } from '../../../../domain/data/mover/task.ts';
import {
  afterRestored,
  evidenceOf,
  evidencePatch,
  withUnknownContent,
} from '../../../../domain/data/mover/volume-evidence.ts';
import type { Cluster } from '../../../../system/kube/cluster.ts';
import { getOne, patchOne, removeOne } from '../../../../system/kube/requests.ts';
import { PODS, PVCS } from '../../../../system/kube/resource-types.ts';
import { ASIDE_LABEL, MOVER_LABEL, selectorOf } from '../../kinds.ts';
import { asideOwner, moverId } from '../marks.ts';
import { removeMoverObjects } from '../remove.ts';
import { asideKey, stagedClaims } from './staging.ts';
import type { Staging } from './staging-request.ts';

type Place = Pick<Staging, 'mover' | 'creator' | 'region'>;

/** Tells a staging PVC, its Pod and its aliases from those of its successor or predecessor. */
export const isPartOf = ({ metadata: { name } }: KubeObject, { metadata }: KubeObject): boolean =>
  metadata.name === name || metadata.name.startsWith(`${name}-`);

/** Selects a staging volume with its Pod and aliases. */
export const selectorFor = ({ metadata }: KubeObject, { creator }: Place): string =>
  `${selectorOf(creator, 'staging')},${MOVER_LABEL}=${metadata.labels?.[MOVER_LABEL] ?? ''}`;

/**
 * @param journal the staging PVC, or the PersistentVolume of a hand-over that has deleted it
 * @throws KubeError
 */
export async function setAside(
  journal: KubeObject,
  content: string,
  place: Place,
  signal: AbortSignal,
): Promise<void> {
  const { mover, creator, region } = place;
  const { name } = journal.metadata;
  const isPodOrAlias = (object: KubeObject): boolean =>
    isPartOf(journal, object) && (object.kind === PODS.kind || object.metadata.name !== name);
  await removeMoverObjects(region, selectorFor(journal, place), signal, isPodOrAlias);
  const labels = { [MOVER_LABEL]: moverId(creator, asideKey(content)), [ASIDE_LABEL]: asideOwner(creator) };
  await patchOne(region, journal, { metadata: { labels } }, signal);
  mover.log.info({ cluster: region.name, name }, 'set a pre-filled volume aside');
}

/**
 * Deletes staging volumes that are no longer needed, or sets them aside. One that is still being filled with good data
 * is left for a later call.
 * @throws KubeError
 */
export async function retire(
  labelSelector: string,
  lastGood: readonly string[],
  place: Place,
  signal: AbortSignal,
): Promise<void> {
  const { mover, region } = place;
  const [staged, successor] = await stagedClaims(region, labelSelector, signal);
  const content = staged && heldContent(staged);
  if (staged === undefined || !predatesLoss(staged, lastGood))
    return removeMoverObjects(region, labelSelector, signal);
  if (successor !== undefined)
    await removeMoverObjects(region, labelSelector, signal, (object) => isPartOf(successor, object));
  const pod = await getOne(region, PODS, staged.metadata, signal);
  if (pod === undefined || isSpent(pod, staged))
    return content === undefined
      ? removeMoverObjects(region, labelSelector, signal)
      : setAside(staged, content, place, signal);
  if (podState(pod).kind === 'running') return;
  await recordUnattendedFill(pod, region, mover.clock.now(), signal);
  await removeOne(region, pod, signal);
}

/**
 * Saves the result of a fill that no scenario or execution follows any more, so that its Pod can be deleted.
 * @throws KubeError
 */
export async function recordUnattendedFill(
  { metadata }: KubeObject,
  region: Cluster,
  now: Instant,
  signal: AbortSignal,
): Promise<void> {
  // Read before the Pod, so that the patch conflicts if another fill has started since.
  const staged = await getOne(region, PVCS, metadata, signal);
  const pod = await getOne(region, PODS, metadata, signal);
  const state = pod && podState(pod);
  if (staged === undefined || pod === undefined || state?.kind !== 'ended' || isSpent(pod, staged)) return;
  const annotations = journalAfter(state.result, staged, now);
  if (annotations !== undefined) await patchOne(region, staged, { metadata: { annotations } }, signal);
}

/** After any other result, the journal already shows an interrupted fill. */
function journalAfter(result: MoverResult, staged: KubeObject, now: Instant): object | undefined {
  const evidence = evidenceOf(staged, now);
  if (result.kind === 'Differs')
    return { [HOLDS_ANNOTATION]: null, ...evidencePatch(withUnknownContent(evidence)) };
  if (result.kind === 'Failed' && result.reason === 'VolumeNotEmpty') return { [FILLING_ANNOTATION]: null };
  if (result.kind !== 'Restored') return undefined;
  const { snapshot, lacksOwners } = result;
  return {
    ...afterFill(staged.metadata.annotations, { snapshot, isForHandOver: false }, now),
    // The size of the data is not known here, so the slice is compared again.
    ...evidencePatch(afterRestored(evidence, { ...result, reread: undefined }, { snapshot, bytes: 0 })),
    ...(lacksOwners === true && { [LACKS_OWNERS_ANNOTATION]: 'true' }),
  };
}
