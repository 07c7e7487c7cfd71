/**
 * Tracks each loss in the source until an administrator confirms it, by removing or changing the marker in `spec.keep`
 * of the point from before the loss. Deleting that point is no confirmation: the user may not know of the loss. Pure.
 */
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import type { SetAsideVolume } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { type ConditionUpdate, findCondition } from '../../../domain/base/conditions.ts';
import { describeSetAside } from '../../../domain/data/mover/set-aside.ts';
import { intactPointUpTo, keptPoints } from '../../../domain/data/points/last-good-data.ts';
import { newestFirst } from '../../../domain/data/points/point-order.ts';
import {
  afterConfirmation,
  afterJudgement,
  hasDeletionMarker,
  MASS_DELETION_MARKER,
  openLosses,
  withoutDeletionMarker,
} from '../../../domain/data/points/source-losses.ts';
import { massDeletionMarker } from '../../../domain/objects/point-format/stored-text.ts';
import type { CaptureOutcome } from '../capture/outcome.ts';
import type { ScenarioInputs } from '../inputs.ts';

type State = DRScenarioStatus['vanished'];

/** A recreated scenario has no status, but its RecoveryPoints still show that a loss is unconfirmed. */
export function withInheritedLoss(inputs: ScenarioInputs): ScenarioInputs {
  const { parsed, points } = inputs;
  if (parsed.status.recoveryPoints !== undefined || parsed.status.vanished !== undefined) return inputs;
  const { name: point } =
    newestFirst(points.offered).findLast(({ name }) =>
      hasDeletionMarker(points.objects?.get(name)?.keep, MASS_DELETION_MARKER),
    ) ?? {};
  if (point === undefined) return inputs;
  const message = `since recovery point ${point}, an earlier scenario of this name found a mass deletion`;
  const vanished = {
    point,
    message,
    marker: MASS_DELETION_MARKER,
    needsConfirmation: true,
    isTold: true,
  } as const;
  return { ...inputs, parsed: { ...parsed, status: { ...parsed.status, vanished } } };
}

export function massDeletionAfter(
  { parsed, points }: ScenarioInputs,
  capture: CaptureOutcome | undefined,
): State {
  const { vanished: before } = parsed.status;
  const isConfirmed = (point: string): boolean => {
    const object = points.objects?.get(point);
    // Without the RecoveryPoint CRD, there is no object to confirm the loss on, so it ends with its point.
    if (object === undefined)
      return ![...points.offered, ...points.missing].some(({ name }) => name === point);
    return before?.isTold === true && !hasDeletionMarker(object.keep, massDeletionMarker(before));
  };
  const state = afterConfirmation(before, isConfirmed, points.offered);
  return capture?.kind === 'succeeded' && capture.vanished !== undefined
    ? afterJudgement(state, capture.vanished, points.offered)
    : state;
}

/** Builds the `SourceIntact` condition. Undefined if no mass deletion has ever been detected. */
export function sourceIntactCondition(
  { object, parsed, points }: ScenarioInputs,
  vanished: State,
  listed: readonly PointStatus[],
  setAside: readonly SetAsideVolume[] = [],
): ConditionUpdate | undefined {
  const { namespace = '', name } = object.metadata;
  if (vanished?.point !== undefined) {
    const keep =
      withoutDeletionMarker(points.objects?.get(vanished.point)?.keep, massDeletionMarker(vanished)) ?? null;
    const patch = JSON.stringify({ spec: { keep } }).replaceAll("'", String.raw`\u0027`);
    const confirmCommand = `kubectl -n ${namespace} patch recoverypoint ${vanished.point} --type=merge -p '${patch}'`;
    const rescueOf = (claim: string | undefined): string | undefined => {
      const volume = setAside.find((one) => one.claim === claim) ?? setAside[0];
      const more = setAside.length > 1 ? '. status.setAside lists the other volumes' : '';
      return volume && `${describeSetAside(volume, { namespace, name })}${more}`;
    };
    const message = `${vanished.message}. ${adviceFor(vanished, listed, rescueOf)}: ${confirmCommand}`;
    return { type: 'SourceIntact', status: 'False', reason: 'MuchVanished', message };
  }
  const known = findCondition(parsed.status.conditions ?? [], 'SourceIntact');
  if (known === undefined) return undefined;
  const message = 'the source has the objects of the recent recovery points, or their deletion was confirmed';
  return { type: 'SourceIntact', status: 'True', reason: 'NoMassDeletion', message };
}

function adviceFor(
  vanished: NonNullable<State>,
  listed: readonly PointStatus[],
  rescueOf: (claim: string | undefined) => string | undefined,
): string {
  const kept =
    keptPoints({ vanished }).length === 1
      ? 'That recovery point is exempt from retention'
      : 'These recovery points are exempt from retention, and each is confirmed separately';
  for (const { point, claim } of openLosses(vanished)) {
    const intact = intactPointUpTo(point, listed, claim);
    if (intact === point) continue;
    const remedy =
      intact === undefined
        ? 'no earlier point is intact'
        : `${intact} is the last intact point to restore from`;
    return `${kept}, but ${point} is damaged or missing in the store, and ${remedy}. ${rescueOf(claim) ?? 'A pre-filled volume that still has the files will appear in status.setAside'}. To give up the remaining copies, confirm the deletion`;
  }
  return vanished.needsConfirmation
    ? `${kept}. If the files are needed, restore the PVC from that point or fail over to it by name. If this is routine, list the PVC in spec.replication.volumes.mover.volatile. Then confirm, because restores default to that point until you do`
    : `${kept}. If the deletion was a mistake, restore the objects with a DRExecution of kind Restore or, if the region is also lost, fail over to that point by name. If it was intended, confirm it`;
}
