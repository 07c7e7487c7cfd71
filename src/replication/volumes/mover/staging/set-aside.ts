/** Takes staging volumes out of use without destroying the last good data. domain/data/mover/set-aside.ts has the rules. */

import type { KubeObject } from '../../../../api/object.ts';
import { podState } from '../../../../domain/data/mover/pod.ts';
import { heldContent, predatesLoss } from '../../../../domain/data/mover/set-aside.ts';
import { isSpent } from '../../../../domain/data/mover/staging-state.ts';
import { getOne, patchOne, removeOne } from '../../../../system/kube/requests.ts';
import { PODS } from '../../../../system/kube/resource-types.ts';
import { selectorOf } from '../../kinds.ts';
import { ASIDE_LABEL, MOVER_LABEL } from '../../labels.ts';
import { asideOwner, moverId } from '../marks.ts';
import { removeMoverObjects } from '../remove.ts';
import { asideKey, stagedClaims } from './staging.ts';
import type { Staging } from './staging-request.ts';
import { recordUnattendedFill } from './unattended-fill.ts';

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
