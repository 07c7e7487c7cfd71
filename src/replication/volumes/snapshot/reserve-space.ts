/**
 * Queues a capture until its thick snapshots fit beside those of other captures. It has frozen nothing yet and holds no
 * other slot, so captures cannot deadlock each other.
 */

import { textAt } from '../../../api/fields.ts';
import { minutes, seconds } from '../../../domain/base/time.ts';
import { shortagesOf, spaceFor, type ThickPvc } from '../../../domain/data/mover/snapshot-space.ts';
import { type Shortage, snapshotFor } from '../../../domain/data/volumes/strategy.ts';
import { isLiveCopyAllowed, pvcNameFromKey } from '../../../domain/data/volumes/unprotected.ts';
import { storageClassOf } from '../../../domain/objects/storage-class.ts';
import { listOf } from '../../../system/kube/requests.ts';
import { STORAGE_CLASSES } from '../../../system/kube/resource-types.ts';
import { DeadlineExceededError, onAbort, withinDeadline } from '../../../system/runtime/deadline.ts';
import type { Choices } from '../choose/choose.ts';
import type { FactsRequest } from '../choose/facts.ts';
import { capacityOf } from '../region-capacity.ts';

/** The published free space trails the deletion of a clone. */
const PUBLISH_DELAY = seconds(5);
/** A capture that may never fit holds up later ones for at most this long. */
const DRAIN_WAIT = minutes(1);

export interface SpaceRequest extends Pick<FactsRequest, 'spec' | 'regions' | 'mover'> {
  /** Aborts when the capture has ended, which frees its space. Default: the signal of the call. */
  readonly ended?: AbortSignal;
}

/** @returns the PVCs that get no snapshot, by refKey. @throws KubeError */
export async function reserveSpace(
  choices: Choices,
  request: SpaceRequest,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Shortage>> {
  const { mover, regions, ended = signal } = request;
  // A stopped application must not wait for other scenarios.
  const pvcs = regions.isSourceFenced === true ? [] : await thickPvcs(choices, request, signal);
  if (pvcs.length === 0) return new Map();
  const { clock, slots, log } = mover;
  const place = { mover, region: regions.source };
  const queue = {
    key: `snapshots ${regions.source.name}`,
    limit: Number.POSITIVE_INFINITY,
    deadline: clock.now(),
  };
  let capacity = await capacityOf(place, signal);
  // The missing space may be that of other captures, so it is measured again without them.
  if (shortagesOf(pvcs, capacity).size > 0)
    await withinDeadline(clock, DRAIN_WAIT, signal, (waiting) =>
      slots.run({ ...queue, shares: spaceFor(pvcs, capacity) }, waiting, async () => {
        await clock.sleep(PUBLISH_DELAY, signal);
        capacity = await capacityOf(place, signal, seconds(1));
      }),
    ).catch((error: unknown) => {
      if (signal.aborted || !(error instanceof DeadlineExceededError)) throw error;
      log.info(
        { cluster: regions.source.name },
        'the snapshots of other captures still occupy a storage pool',
      );
    });
  const shortages = shortagesOf(pvcs, capacity);
  const fitting = pvcs.filter(({ claim }) => !shortages.has(claim));
  onAbort(ended, await slots.take({ ...queue, shares: spaceFor(fitting, capacity) }, signal));
  return shortages;
}

async function thickPvcs(
  choices: Choices,
  { spec, regions }: SpaceRequest,
  signal: AbortSignal,
): Promise<readonly ThickPvc[]> {
  const pvcs = [...choices].flatMap(([claim, { surveyed, choice }]) => {
    const { volume, properties, facts } = surveyed;
    if (!properties.thickSnapshots || volume === undefined || snapshotFor(choice) === undefined) return [];
    // Databases have not been recognised yet, so any PVC may hold one.
    const mayCopyLive =
      isLiveCopyAllowed(pvcNameFromKey(claim), spec.replication, 'Database') &&
      facts.isHeldExclusively !== true &&
      facts.isMountedDevice !== true;
    return [{ claim, volume, mayCopyLive, storageClass: storageClassOf(surveyed.claim)?.name ?? '' }];
  });
  if (pvcs.length === 0) return [];
  const thin = (await listOf(regions.source, STORAGE_CLASSES, {}, signal))
    .filter((one) => textAt(one, 'parameters', 'thinProvision') === 'yes')
    .map(({ metadata }) => metadata.name);
  return pvcs.filter(({ storageClass }) => !thin.includes(storageClass));
}
