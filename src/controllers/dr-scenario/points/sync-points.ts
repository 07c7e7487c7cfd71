/** Updates a scenario's RecoveryPoint objects to match the status that is about to be published. */

import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { Instant } from '../../../domain/base/time.ts';
import { keptPoints } from '../../../domain/data/points/last-good-data.ts';
import {
  hasDeletionMarker,
  withDeletionMarker,
  withoutDeletionMarker,
} from '../../../domain/data/points/source-losses.ts';
import { massDeletionMarker } from '../../../domain/objects/point-format/stored-text.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { RECOVERY_POINTS } from '../../../system/kube/resource-types.ts';
import { orError } from '../../../system/runtime/deadline.ts';
import { type PublishDeps, publishPoints } from '../../recovery-point/publish-points.ts';
import type { Findings, StatusFacts } from '../feature.ts';
import { identityOf, type ScenarioInputs } from '../inputs.ts';
import { pointsAfter } from './points-after.ts';

export interface SyncPointsDeps extends PublishDeps {
  /** `namespace/name` of the points that a user deleted and this process has removed. */
  readonly removed: ReadonlySet<string>;
}

/** @returns the status without removed missing points, and with whether the mass deletion marker was written */
export async function syncRecoveryPoints(
  inputs: ScenarioInputs,
  status: DRScenarioStatus,
  outcome: Findings & Pick<StatusFacts, 'capture'>,
  deps: SyncPointsDeps,
  now: Instant,
  signal: AbortSignal,
): Promise<DRScenarioStatus> {
  const { acceptedSpec: effectiveSpec } = status;
  if (effectiveSpec === undefined || inputs.points.objects === undefined) return status;
  const scenario = identityOf(inputs);
  const { acceptedSpec } = inputs.parsed.status;
  const { offered, missing } = pointsAfter(inputs.points, outcome, acceptedSpec, effectiveSpec, now);
  const kept = keptPoints(status);
  // A loss is confirmed on the object of its point, so that is recreated, and stays until it is deleted again.
  const isNotRemoved = ({ name }: { readonly name: string }): boolean =>
    !deps.removed.has(`${scenario.namespace}/${name}`) ||
    kept.includes(name) ||
    inputs.points.objects?.get(name)?.isDeleted === false;
  const inStore = outcome.capture?.stored?.points ?? outcome.discovered?.points ?? [];
  const stored = new Map(inStore.map((point) => [point.name, point]));
  const { store } = effectiveSpec.replication;
  const wanted = {
    scenario,
    offered: offered.filter(isNotRemoved),
    missing: missing.filter(isNotRemoved),
    store,
    stored,
  };
  await publishPoints(inputs.points, wanted, deps, signal);
  // A capture that ran during the removal still lists the point, which has no object left to delete.
  const missingPoints = status.missingPoints?.filter(isNotRemoved);
  return {
    ...status,
    missingPoints: missingPoints?.length === 0 ? undefined : missingPoints,
    vanished: await syncMassDeletionMarker(inputs, status.vanished, deps, signal),
  };
}

/** Writes the mass deletion marker to `spec.keep` of each point from before a loss, and clears it once that is resolved. */
async function syncMassDeletionMarker(
  { points, object, parsed }: ScenarioInputs,
  vanished: DRScenarioStatus['vanished'],
  { objective, log }: SyncPointsDeps,
  signal: AbortSignal,
): Promise<DRScenarioStatus['vanished']> {
  const { namespace = '' } = object.metadata;
  const setKeep = async (name: string, keep: string | null): Promise<boolean> => {
    const patched = objective.mergePatch(RECOVERY_POINTS, { namespace, name }, { spec: { keep } }, signal);
    const result = await orError(patched, KubeError, signal);
    if (!(result instanceof KubeError)) return true;
    log.warn({ point: `${namespace}/${name}`, error: result.message }, 'cannot write a RecoveryPoint');
    return false;
  };
  const { vanished: before } = parsed.status;
  const kept = keptPoints({ vanished });
  const keepOf = (name: string) => points.objects?.get(name)?.keep;
  const previousMarker = massDeletionMarker(before);
  for (const name of keptPoints({ vanished: before }))
    if (!kept.includes(name) && hasDeletionMarker(keepOf(name), previousMarker))
      await setKeep(name, withoutDeletionMarker(keepOf(name), previousMarker) ?? null);
  // A RecoveryPoint that was just recreated lacks the marker, which must not pass for a confirmation.
  const isMarked = vanished?.isTold === true && kept.every((name) => points.objects?.has(name));
  if (vanished?.point === undefined || isMarked) return vanished;
  const written = await Promise.all(
    kept.map((name) => setKeep(name, withDeletionMarker(keepOf(name), massDeletionMarker(vanished)))),
  );
  return { ...vanished, isTold: written.every(Boolean) };
}
