/** Rejects settings that `engine: velero` does not support, instead of silently ignoring them. Pure. */

import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { traitsOf } from '../../data/volumes/methods.ts';
import { isOutsidePvcs } from '../../data/volumes/uncopied-data.ts';

/** Each problem names the field and the remedy. */
export function veleroProblems({ replication }: DRScenarioSpec): readonly string[] {
  const { engine, volumes, velero, schedule } = replication;
  if (engine !== 'velero') return [];
  const problems = [strategyProblem(volumes.strategy, velero.snapshotMoveData)];
  const others = volumes.claims.filter(
    ({ claim, strategy }) => strategy !== volumes.strategy && !isOutsidePvcs(claim),
  );
  const [other] = others;
  if (other !== undefined)
    problems.push(
      `spec.replication.volumes.claims has ${other.claim} with strategy ${other.strategy}, but Velero uses one strategy for all PVCs: remove the entry, exclude the PVC with spec.resources.exclude, or set engine to native`,
    );
  if (schedule.maxBandwidth !== undefined)
    problems.push(
      `spec.replication.schedule.maxBandwidth is ${schedule.maxBandwidth}, but with engine: velero, Velero writes to the bucket and does not support a bandwidth limit: remove it, or set engine to native`,
    );
  return problems.filter((problem) => problem !== undefined);
}

function strategyProblem(
  strategy: DRScenarioSpec['replication']['volumes']['strategy'],
  movesData: boolean,
): string | undefined {
  const field = `spec.replication.volumes.strategy is ${strategy}`;
  const moving = 'spec.replication.velero.snapshotMoveData';
  if (strategy !== 'Auto' && traitsOf({ strategy })?.needsNativeEngine === true)
    return `${field}, which requires the native engine: set engine to native, or set the strategy to SnapshotHandle or VeleroDataMover`;
  if (strategy === 'VeleroDataMover' && !movesData)
    return `${field}, but Velero's data mover is not enabled: set ${moving} to true`;
  if (strategy === 'SnapshotHandle' && movesData)
    return `${field}, but ${moving} makes Velero move the data instead: remove one of them`;
  return undefined;
}
