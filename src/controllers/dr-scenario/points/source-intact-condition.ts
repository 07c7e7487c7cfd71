/**
 * Tracks a mass deletion in the source until an administrator confirms it, by removing or changing the marker in
 * `spec.keep` of the point from before the deletion, or by deleting that point. Pure.
 */
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { ConditionUpdate } from '../../../domain/conditions.ts';
import { findCondition } from '../../../domain/conditions.ts';
import {
  hasDeletionMarker,
  MASS_DELETION_MARKER,
  withoutDeletionMarker,
} from '../../../domain/protection/mass-deletion.ts';
import { nextSequence } from '../../../domain/protection/point-order.ts';
import { massDeletionMarker } from '../../../domain/stored-text.ts';
import type { CaptureOutcome } from '../capture/outcome.ts';
import type { ScenarioInputs } from '../inputs.ts';

type MassDeletionState = NonNullable<DRScenarioStatus['vanished']>;

export function massDeletionAfter(
  { parsed, points }: ScenarioInputs,
  capture: CaptureOutcome | undefined,
): MassDeletionState | undefined {
  const { vanished: before } = parsed.status;
  const { accepted } = before ?? {};
  const kept = accepted === undefined ? undefined : { accepted };
  if (before?.point !== undefined && isConfirmed(before, points))
    return { accepted: nextSequence(points.offered) - 1 };
  if (capture?.kind !== 'succeeded') return before;
  const { vanished } = capture;
  if (vanished === undefined) return kept;
  if (vanished.point === before?.point) return before;
  // Ignore a detection from a capture that started before the confirmation.
  const sequence = points.offered.find(({ name }) => name === vanished.point)?.sequence ?? 0;
  return accepted !== undefined && sequence <= accepted
    ? before
    : { ...kept, ...vanished, marker: MASS_DELETION_MARKER };
}

function isConfirmed(vanished: MassDeletionState, { objects }: ScenarioInputs['points']): boolean {
  const { point = '', isTold = false } = vanished;
  const object = objects?.get(point);
  return (
    isTold &&
    object !== undefined &&
    (object.isDeleted || !hasDeletionMarker(object.keep, massDeletionMarker(vanished)))
  );
}

/** Builds the `SourceIntact` condition. Undefined if no mass deletion has ever been detected. */
export function sourceIntactCondition(
  { object, parsed, points }: ScenarioInputs,
  vanished: MassDeletionState | undefined,
): ConditionUpdate | undefined {
  const { namespace = '' } = object.metadata;
  if (vanished?.point !== undefined) {
    const keep =
      withoutDeletionMarker(points.objects?.get(vanished.point)?.keep, massDeletionMarker(vanished)) ?? null;
    const patch = JSON.stringify({ spec: { keep } }).replaceAll("'", String.raw`\u0027`);
    const confirmCommand = `kubectl -n ${namespace} patch recoverypoint ${vanished.point} --type=merge -p '${patch}'`;
    const advice = vanished.needsConfirmation
      ? 'If the files are needed, restore the PVC from that point or fail over to it by name. If this is routine, list the PVC in spec.replication.volumes.mover.volatile. Then confirm'
      : 'If the deletion was a mistake, restore the objects with a DRExecution of kind Restore or, if the region is also lost, fail over to that point by name. If it was intended, confirm it';
    const message = `${vanished.message}. That recovery point is exempt from retention. ${advice}: ${confirmCommand}`;
    return { type: 'SourceIntact', status: 'False', reason: 'MuchVanished', message };
  }
  const known = findCondition(parsed.status.conditions ?? [], 'SourceIntact');
  if (known === undefined) return undefined;
  const message = 'the source has the objects of the recent recovery points, or their deletion was confirmed';
  return { type: 'SourceIntact', status: 'True', reason: 'NothingVanished', message };
}
