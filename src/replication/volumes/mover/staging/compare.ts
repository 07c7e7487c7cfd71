/** Compares the pre-filled volumes with a point during a planned move, and repairs what differs. */

import { explainFailure } from '../../../../domain/data/mover/pod.ts';
import { lastGoodPointIn } from '../../../../domain/data/mover/set-aside.ts';
import { failure } from '../../../../domain/data/mover/task.ts';
import { inParallel } from '../../../../system/runtime/parallel.ts';
import type { ComparisonRequest } from '../../../engine.ts';
import { readHealth } from '../../../points/repositories.ts';
import type { StagingProgress } from '../../../volume-requests.ts';
import type { MoverDeps } from '../access.ts';
import { advance, type Outcome, withStagingLock } from './advance.ts';
import { withChosenVolume } from './spare.ts';
import type { Staging } from './staging-request.ts';

const CONCURRENCY = 8;

/** See Mover.compareVolumes. @throws KubeError, StoreError */
export async function comparePrefilled(
  { since, guard, isDryRun = false, ...request }: ComparisonRequest & Pick<Staging, 'creator' | 'region'>,
  mover: MoverDeps | undefined,
  signal: AbortSignal,
): Promise<StagingProgress | undefined> {
  const { point } = request;
  const states = await inParallel(
    point.manifest.volumes ?? [],
    CONCURRENCY,
    async ({ claim: key, restic }) => {
      const claim = point.object(key);
      if (mover === undefined || restic === undefined || claim === undefined) return [];
      const reread = since === undefined ? undefined : { since };
      const state = await compareOne(
        {
          ...request,
          mover,
          claim,
          restic,
          purpose: 'Compare',
          isPlannedMove: true,
          lastGood: lastGoodPointIn(guard, restic.repository),
          reread,
        },
        isDryRun,
        signal,
      );
      return state?.kind !== 'waiting' && state?.kind !== 'failed'
        ? []
        : [{ ...state, message: `comparing the pre-filled volume of ${key}: ${state.message}` }];
    },
  );
  const open = states.flat();
  return (
    open.find((state) => state.kind === 'failed') ??
    open.find((state) => state.kind === 'waiting' && state.isProgressing === true) ??
    open[0]
  );
}

async function compareOne(
  wanted: Staging,
  isDryRun: boolean,
  signal: AbortSignal,
): Promise<Outcome | undefined> {
  const { mover, region, restic } = wanted;
  // The final copy would repair it while the application is down.
  const { damage } = await readHealth(mover.store, restic.repository, signal);
  if (damage !== undefined)
    return {
      kind: 'failed',
      message: explainFailure(failure('RepositoryDamaged', damage), region.name),
      isDamaged: true,
    };
  if (isDryRun) return undefined;
  const staging = await withChosenVolume(wanted, false, signal);
  return withStagingLock(staging, signal, () => advance(staging, signal));
}
