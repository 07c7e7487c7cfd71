/**
 * Whether somebody should know that much of the source has vanished, and whether
 * they have answered: by taking back, or changing, the reason for which the point
 * is kept that has it, or by deleting that point. Pure.
 */
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { ConditionUpdate } from '../../../domain/conditions.ts';
import { findCondition } from '../../../domain/conditions.ts';
import { nextSequence } from '../../../domain/protection/point-order.ts';
import { answered, isAsking, MISTAKE } from '../../../domain/protection/vanished.ts';
import { massDeletionMarker } from '../../../domain/stored-text.ts';
import type { CaptureOutcome } from '../capture/outcome.ts';
import type { ScenarioWorld } from '../world.ts';

type Vanished = NonNullable<DRScenarioStatus['vanished']>;

export function vanishedAfter(
  { parsed, points }: ScenarioWorld,
  capture: CaptureOutcome | undefined,
): Vanished | undefined {
  const { vanished: before } = parsed.status;
  const { accepted } = before ?? {};
  const kept = accepted === undefined ? undefined : { accepted };
  if (before?.point !== undefined && isAnswered(before, points))
    return { accepted: nextSequence(points.offered) - 1 };
  if (capture?.kind !== 'succeeded') return before;
  const { vanished } = capture;
  if (vanished === undefined) return kept;
  if (vanished.point === before?.point) return before;
  // The capture began before a person answered.
  const sequence = points.offered.find(({ name }) => name === vanished.point)?.sequence ?? 0;
  return accepted !== undefined && sequence <= accepted ? before : { ...kept, ...vanished, marker: MISTAKE };
}

function isAnswered(vanished: Vanished, { objects }: ScenarioWorld['points']): boolean {
  const { point = '', isTold = false } = vanished;
  const object = objects?.get(point);
  return (
    isTold &&
    object !== undefined &&
    (object.isDeleted || !isAsking(object.keep, massDeletionMarker(vanished)))
  );
}

/** Undefined while there never was anything to say. */
export function intactCondition(
  { object, parsed, points }: ScenarioWorld,
  vanished: Vanished | undefined,
): ConditionUpdate | undefined {
  const { namespace = '' } = object.metadata;
  if (vanished?.point !== undefined) {
    const keep = answered(points.objects?.get(vanished.point)?.keep, massDeletionMarker(vanished)) ?? null;
    const patch = JSON.stringify({ spec: { keep } }).replaceAll("'", String.raw`\u0027`);
    const answer = `kubectl -n ${namespace} patch recoverypoint ${vanished.point} --type=merge -p '${patch}'`;
    const message = `${vanished.message}. That point is kept. If it was a mistake, put back what is missing with a DRExecution of kind Restore, or, when the region is lost too, fail over to that point by its name; if it was meant, say so: ${answer}`;
    return { type: 'SourceIntact', status: 'False', reason: 'MuchVanished', message };
  }
  const known = findCondition(parsed.status.conditions ?? [], 'SourceIntact');
  if (known === undefined) return undefined;
  const message = 'the source has what the last recovery points have, or a person has said that it was meant';
  return { type: 'SourceIntact', status: 'True', reason: 'NothingVanished', message };
}
