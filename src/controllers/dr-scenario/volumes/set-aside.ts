/** The part of the volume maintenance that lists, uploads and releases the volumes that were set aside. */

import { MAX_VOLUME_STATUSES, type SetAsideVolume } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { between, minutes, type Tick } from '../../../domain/base/time.ts';
import { keptPoints } from '../../../domain/data/points/last-good-data.ts';
import type { MaintenanceRequest } from '../../../replication/engine.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { StoreError } from '../../../system/store/store.ts';
import type { Deps } from '../../deps.ts';
import type { CopyDeps } from '../points/regional-copy.ts';

export interface SetAsideRequest extends Pick<MaintenanceRequest, 'scenario' | 'spec' | 'guard'> {
  /** The sequence number of the newest point that the guard has judged. */
  readonly judged: number;
  /** From the status. */
  readonly setAside: readonly SetAsideVolume[];
  /** A move can leave volumes in the region that is now active. */
  readonly hasMoved: boolean;
  /** Changes with each execution, which may have set a volume aside, used one, or found damage. */
  readonly lastExecution: unknown;
}

export interface SetAsideResult {
  readonly volumes: readonly SetAsideVolume[];
  readonly occasion: string;
  readonly isComplete: boolean;
  readonly at: Tick;
}

const INTERVAL = minutes(1);

type Occasion = Pick<SetAsideRequest, 'guard' | 'lastExecution'>;

const occasionOf = ({ guard, lastExecution }: Occasion): string =>
  JSON.stringify([keptPoints(guard), lastExecution]);

export function isTendingDue(
  request: Occasion,
  last: SetAsideResult | undefined,
  refresh: { readonly endedAt: Tick; readonly isNext: boolean },
  now: Tick,
): boolean {
  // A loss is recorded here before a refresh sets a volume aside for it, or a quick confirmation would go unnoticed.
  if (last?.occasion !== occasionOf(request)) return true;
  if (refresh.isNext) return false;
  if (last.isComplete && last.volumes.some(({ state }) => state === 'Uploading')) return true;
  if (keptPoints(request.guard).length > 0 && refresh.endedAt > last.at) return true;
  return (!last.isComplete || last.volumes.length > 0) && between(last.at, now) >= INTERVAL;
}

/** A region that cannot be read keeps its entries. */
export async function tendRegions(
  request: SetAsideRequest & { readonly hasSuccessors: boolean },
  last: SetAsideResult | undefined,
  deps: CopyDeps & Deps<'points' | 'mover'>,
  signal: AbortSignal,
): Promise<SetAsideResult> {
  const { scenario, spec, guard, hasMoved, hasSuccessors } = request;
  const known = last?.volumes ?? request.setAside;
  // An upload can take hours, so the status shows it first.
  const mayUpload = known.some(({ state }) => state !== 'InStore');
  const unjudged = { listed: [], after: request.judged, sourceRegion: spec.source.region };
  const isGuardCurrent = async (): Promise<boolean> =>
    (await deps.points(spec, scenario).newerPoints(scenario, unjudged, signal)).points.length === 0;
  const tend = async (region: string): Promise<readonly SetAsideVolume[] | undefined> => {
    const access = deps.clusters.region(region, scenario);
    if (access.kind === 'unavailable') return undefined;
    try {
      const { volumes } = spec.replication;
      const tending = { guard, hasSuccessors, isGuardCurrent, mayUpload, volumes, region: access.cluster };
      return (await deps.mover(spec, scenario).tendSetAside?.(tending, scenario, signal)) ?? [];
    } catch (error) {
      if (signal.aborted || !(error instanceof KubeError || error instanceof StoreError)) throw error;
      deps.log.warn(
        { scenario: keyText(scenario), problem: error.message },
        'cannot check for volumes that were set aside, will retry',
      );
      return undefined;
    }
  };
  const regions = [spec.recovery.region, ...(hasMoved ? [spec.source.region] : [])];
  const found = await Promise.all(regions.map(tend));
  return {
    volumes: regions
      .flatMap((name, index) => found[index] ?? known.filter(({ region }) => region === name))
      .slice(0, MAX_VOLUME_STATUSES),
    occasion: occasionOf(request),
    isComplete: !found.includes(undefined),
    at: deps.clock.tick(),
  };
}
