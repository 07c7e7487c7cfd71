/** Builds the report's warnings about PVC data, which an administrator must read before relying on a recovery. Pure. */
import type { PvcState } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { counted, firstFew } from '../../base/first-few.ts';
import { databaseStatus } from '../../data/databases/guarantee.ts';
import type { PvcDataState } from '../../data/volumes/pvc-data-state.ts';
import type { PointManifest, PointVolume } from '../../objects/point-format/point.ts';

const MAX_LISTED_PVCS = 20;

/** Returns the PVCs that have data in the source region but were restored empty. */
function emptyPvcs(
  { volumesWithoutData }: Pick<PointManifest, 'volumesWithoutData'>,
  states: readonly PvcState[],
): readonly string[] {
  const notEmpty = new Set(states.flatMap(({ claim, state }) => (state === 'Empty' ? [] : [claim])));
  return volumesWithoutData.filter((claim) => !notEmpty.has(claim));
}

/** It names no PVC, so that the report of a region has it once. */
const LIVE_FILES =
  "Files were restored from a live copy, so they may be from different moments. Each scenario's report lists those PVCs: check any that hold a database, queue or index.";

function consistencyWarnings(volumes: readonly PointVolume[]): readonly string[] {
  const list = (has: (volume: PointVolume) => boolean) =>
    firstFew(
      volumes.filter(has).map(({ claim }) => claim),
      MAX_LISTED_PVCS,
    );
  const isLive = ({ consistency }: PointVolume): boolean => consistency === 'None';
  const live = list((volume) => isLive(volume) && databaseStatus(volume) !== undefined);
  const hasLiveFiles = volumes.some((volume) => isLive(volume) && databaseStatus(volume) === undefined);
  const unflushed = list((volume) => databaseStatus(volume)?.unflushed === true);
  return [
    ...(live === ''
      ? []
      : [
          `A database was restored from a live copy, whose files may be from different moments: ${live}. Run its integrity check.`,
        ]),
    ...(hasLiveFiles ? [LIVE_FILES] : []),
    ...(unflushed === ''
      ? []
      : [
          `The data loss may be higher than reported, because an in-memory database was not flushed to ${unflushed}. Check its newest entries.`,
        ]),
  ];
}

export function pvcWarnings(
  manifest: Pick<PointManifest, 'volumesWithoutData' | 'sourceRegion' | 'volumes'>,
  states: readonly PvcState[],
  dataStates: ReadonlyMap<string, PvcDataState>,
): readonly string[] {
  const { sourceRegion } = manifest;
  const empty = emptyPvcs(manifest, states);
  const shared = [...dataStates].flatMap(([claim, dataState]) =>
    dataState.kind === 'kept' && dataState.isShared ? [claim] : [],
  );
  const unverified = states.filter(
    ({ claim, state }) => state !== 'Empty' && state !== 'HasData' && dataStates.has(claim),
  );
  const withoutData = new Set(
    states.flatMap(({ claim, state }) =>
      state === 'HasData' || (state === 'Waiting' && dataStates.has(claim)) ? [] : claim,
    ),
  );
  const restored = (manifest.volumes ?? []).filter(({ claim }) => !withoutData.has(claim));
  const partial = restored.flatMap(({ claim, restic }) =>
    restic?.excludedPaths === undefined ? [] : [`${claim} (${firstFew(restic.excludedPaths, 3)})`],
  );
  return [
    ...consistencyWarnings(restored),
    ...(empty.length === 0
      ? []
      : [
          `The data of ${counted(empty.length, 'PVC')} was NOT restored. Empty or out of date: ${firstFew(empty, MAX_LISTED_PVCS)}. Restore the data by other means before relying on these workloads.`,
        ]),
    ...(shared.length === 0
      ? []
      : [
          `${counted(shared.length, 'PVC')} restored on the same storage as in ${sourceRegion}: ${firstFew(shared, MAX_LISTED_PVCS)}. Nothing prevents both regions from writing to it at once. Make sure that ${sourceRegion} has stopped writing.`,
        ]),
    ...(partial.length === 0
      ? []
      : [`Excluded paths are not in the recovery point: ${firstFew(partial, MAX_LISTED_PVCS)}.`]),
    ...unverified
      .slice(0, MAX_LISTED_PVCS)
      .map(({ claim, message }) => `The data of ${claim} could not be verified: ${message}.`),
  ];
}
