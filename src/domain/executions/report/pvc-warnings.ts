/** Builds the report's warnings about PVC data, which an administrator must read before relying on a recovery. Pure. */
import type { PvcState } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { counted, firstFew } from '../../base/first-few.ts';
import { databaseStatus } from '../../data/databases/guarantee.ts';
import type { PvcDataState } from '../../data/volumes/pvc-data-state.ts';
import type { PointManifest, PointVolume } from '../../objects/point-format/point.ts';

const MAX_LISTED_PVCS = 20;

/** It names no PVC, so that the report of a region has it once. */
const LIVE_FILES =
  "Files were restored from a live copy, so they may be from different moments. Each scenario's report lists those PVCs: check any that hold a database, queue or index.";

const listPvcs = (pvcs: readonly string[]): string => firstFew(pvcs, MAX_LISTED_PVCS);

function consistencyWarnings(volumes: readonly PointVolume[]): readonly string[] {
  const list = (has: (one: PointVolume) => boolean) =>
    listPvcs(volumes.filter(has).map(({ claim }) => claim));
  const isLive = ({ consistency }: PointVolume): boolean => consistency === 'None';
  const live = list((volume) => isLive(volume) && databaseStatus(volume) !== undefined);
  const hasLiveFiles = volumes.some((volume) => isLive(volume) && databaseStatus(volume) === undefined);
  const unflushed = list((volume) => databaseStatus(volume)?.unflushed === true);
  return [
    live !== '' &&
      `A database was restored from a live copy, whose files may be from different moments: ${live}. Run its integrity check.`,
    hasLiveFiles && LIVE_FILES,
    unflushed !== '' &&
      `The data loss may be higher than reported, because an in-memory database was not flushed to ${unflushed}. Check its newest entries.`,
  ].filter((warning) => warning !== false);
}

export function pvcWarnings(
  manifest: Pick<PointManifest, 'volumesWithoutData' | 'sourceRegion' | 'volumes'>,
  states: readonly PvcState[],
  dataStates: ReadonlyMap<string, PvcDataState>,
): readonly string[] {
  const { sourceRegion } = manifest;
  const notEmpty = new Set(states.flatMap(({ claim, state }) => (state === 'Empty' ? [] : [claim])));
  const empty = manifest.volumesWithoutData.filter((claim) => !notEmpty.has(claim));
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
    empty.length > 0 &&
      `The data of ${counted(empty.length, 'PVC')} was NOT restored. Empty or out of date: ${listPvcs(empty)}. Restore the data by other means before relying on these workloads.`,
    shared.length > 0 &&
      `${counted(shared.length, 'PVC')} restored on the same storage as in ${sourceRegion}: ${listPvcs(shared)}. Nothing prevents both regions from writing to it at once. Make sure that ${sourceRegion} has stopped writing.`,
    partial.length > 0 && `Excluded paths are not in the recovery point: ${listPvcs(partial)}.`,
    ...unverified
      .slice(0, MAX_LISTED_PVCS)
      .map(({ claim, message }) => `The data of ${claim} could not be verified: ${message}.`),
  ].filter((warning) => warning !== false);
}
