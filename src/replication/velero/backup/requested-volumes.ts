/** Checks a scenario's volume replication settings, before the backup is requested and against its result. */
import { textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { getOne } from '../../../system/kube/requests.ts';
import { SNAPSHOT_CLASS, volumeNameOf } from '../../volumes/kinds.ts';
import { VeleroProblem } from '../problem.ts';
import { type SnapshotClass, wantsData } from './backup-request.ts';

/**
 * @returns undefined if Velero chooses the class, or volume data is excluded
 * @throws VeleroProblem 'ClassMissing', KubeError
 */
export async function requestedClass(
  spec: DRScenarioSpec,
  source: Cluster,
  signal: AbortSignal,
): Promise<SnapshotClass | undefined> {
  const name = spec.replication.volumes.snapshotClass;
  if (name === undefined || !wantsData(spec)) return undefined;
  const driver = textAt(await getOne(source, SNAPSHOT_CLASS, { name }, signal), 'driver');
  if (driver !== undefined) return { name, driver };
  throw new VeleroProblem(
    'ClassMissing',
    `${source.name} has no VolumeSnapshotClass ${name}, which spec.replication.volumes.snapshotClass names`,
  );
}

/**
 * Returns a message for each bound PVC that was not copied with the explicitly configured strategy. Pure.
 * @param objectOf looks up a PVC by refKey
 */
export function unmetRequests(
  volumes: readonly PointVolume[],
  { replication }: DRScenarioSpec,
  objectOf: (claim: string) => KubeObject | undefined,
): readonly string[] {
  const requested = replication.volumes.strategy;
  if (requested === 'Auto' || requested === 'Exclude') return [];
  return volumes
    .filter(({ claim, strategy }) => strategy !== requested && volumeNameOf(objectOf(claim)) !== undefined)
    .map(
      ({ claim, reason }) => `${claim} was not copied with the configured strategy ${requested}: ${reason}`,
    );
}

/**
 * Returns the bound PVCs whose data is missing from the point although the scenario does not exclude it. Pure.
 * @param objectOf looks up a PVC by refKey
 */
export function omittedVolumes(
  volumes: readonly PointVolume[],
  spec: DRScenarioSpec,
  objectOf: (claim: string) => KubeObject | undefined,
): readonly PointVolume[] {
  if (!wantsData(spec)) return [];
  return volumes.filter(
    ({ claim, strategy }) => strategy === 'Exclude' && volumeNameOf(objectOf(claim)) !== undefined,
  );
}

/**
 * Returns a message for each PVC whose data is in the newest point but missing from this one. The native engine
 * refuses this too (see chooseStrategy). Pure.
 * @param copied the refKeys of the PVCs whose data is in the newest point
 */
export function dataLossMessages(
  omitted: readonly PointVolume[],
  copied: ReadonlySet<string>,
): readonly string[] {
  return omitted
    .filter(({ claim }) => copied.has(claim))
    .map(
      ({ claim, reason }) =>
        `${claim}: the newest recovery point has its data, and this one would not: ${reason}; fix the cause, or, to stop replicating its data, set spec.replication.volumes.strategy: Exclude until the next point is captured`,
    );
}
