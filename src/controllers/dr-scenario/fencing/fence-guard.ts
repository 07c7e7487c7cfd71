/** The background job that checks and repairs a scenario's fences while a move runs, and the fence reconciler rests. */

import { type Millis, seconds } from '../../../domain/base/time.ts';
import { type HeldFence, heldFences } from '../../../domain/executions/fencing/held-fences.ts';
import { type FencingState, inProgress } from '../../../domain/executions/fencing/state.ts';
import { passedFencePatch } from '../../../domain/records/journal/passed-fences.ts';
import {
  type FenceTarget,
  readFence,
  readSpared,
  stopPods,
  writeFence,
} from '../../../recovery/fencing/fence.ts';
import type { FollowFences } from '../../../recovery/fencing/fence-watch.ts';
import { fenceName } from '../../../recovery/fencing/policy.ts';
import { livePods } from '../../../recovery/fencing/stop-pods.ts';
import { after, type Key, keyText } from '../../../system/kube/controller/reconciler.ts';
import { EXECUTIONS } from '../../../system/kube/resource-types.ts';
import { type BackgroundJobs, createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import type { Deps } from '../../deps.ts';
import { executionsOf } from '../../executions.ts';
import { answerWithin } from '../../optional-read.ts';
import { withSpared } from '../../shared-controllers.ts';
import type { FencingRequest } from './request.ts';

interface GuardRequest extends Pick<FencingRequest, 'scenario' | 'spec' | 'placement' | 'uncopiedData'> {
  readonly execution: string;
}

interface Guarded {
  /** It stays until the move has ended. */
  readonly breach: FencingState | undefined;
  readonly interval: Millis;
}

type GuardDeps = Deps<'objective' | 'clusters' | 'platforms' | 'clock'> &
  JobQueues & { readonly follow: FollowFences };

const INTERVAL = { repairing: seconds(1), idle: seconds(20) };
const CHECK_TIMEOUT = seconds(15);

export function createFenceGuard(deps: GuardDeps): BackgroundJobs<GuardRequest, Guarded> {
  const { objective, clusters, clock, queue, follow } = deps;
  const followerOf = (key: Key): string => `guard ${keyText(key)}`;
  const jobs = createBackgroundJobs<GuardRequest, Guarded>(deps, {
    work: async (request, before, signal) => {
      const { scenario, execution } = request;
      // The scenario is not reconciled for each step, so the request cannot carry the journal.
      const move = (await executionsOf(scenario, objective, signal)).find(
        ({ name, status }) => name === execution && status.phase === 'Running',
      );
      signal.throwIfAborted();
      const placeIn = (region: string): FenceTarget[] => {
        const access = clusters.region(region, scenario);
        const settings = { ...request.spec.replication, known: request.uncopiedData };
        return access.kind === 'available' ? [{ cluster: access.cluster, scenario, settings }] : [];
      };
      const { from, to } = move?.status.plan?.move ?? {};
      const hasClose = move?.status.steps?.some(({ kind }) => kind === 'Close') === true;
      const watched = [hasClose ? from : undefined, to].flatMap((side) => (side ? placeIn(side.region) : []));
      follow(
        followerOf(scenario),
        watched.map(({ cluster }) => cluster),
        (fence) => fence === fenceName(scenario) && queue.add(keyText(scenario)),
      );
      const checks = (move ? heldFences(move, request.placement) : []).flatMap((held) =>
        placeIn(held.side.region).map(async (place) => {
          const patch = passedFencePatch(held.side.region === from?.region ? 'from' : 'to');
          const id = { namespace: scenario.namespace, name: execution };
          const record = (bounded: AbortSignal) => objective.mergePatch(EXECUTIONS, id, patch, bounded);
          // The steps report a region that does not answer.
          const answer = await answerWithin(clock, CHECK_TIMEOUT, signal, (bounded) =>
            repair(held, { place, spec: request.spec, deps }, record, bounded),
          );
          return answer.kind === 'answered' && answer.value ? [held.side.region] : [];
        }),
      );
      const [broken] = (await Promise.all(checks)).flat();
      if (broken === undefined) return { breach: before?.breach, interval: INTERVAL.idle };
      const message = `the fence in ${broken} was removed, changed or passed during DRExecution ${execution}, so the application may have run there. Antipode writes it again, and stops the Pods`;
      return { breach: inProgress(message), interval: INTERVAL.repairing };
    },
    isNews: (before, result) => before?.breach?.message !== result?.breach?.message,
    next: (result) => after(result?.interval ?? INTERVAL.idle),
  });
  const cancel = (key: Key): void => {
    follow(followerOf(key), []);
    jobs.cancel(key);
  };
  return { ...jobs, cancel };
}

/** @returns whether the fence did not hold. @throws KubeError */
async function repair(
  { placement, side }: HeldFence,
  sparing: Parameters<typeof withSpared>[1],
  recordPods: (signal: AbortSignal) => Promise<unknown>,
  signal: AbortSignal,
): Promise<boolean> {
  const { place } = sparing;
  const isGone = (await readFence(place, signal)) === undefined;
  const spared = await readSpared(place, signal);
  const covered = spared === undefined ? await withSpared(side, sparing, signal) : { ...side, spared };
  // The Pods are listed first, because the next step may unfence the region and start its own at any moment.
  const pods = await livePods(place.cluster, covered, signal);
  const unwritten = await writeFence(place, placement, covered, signal);
  if (unwritten !== undefined) return unwritten.kind === 'waiting';
  if (pods.length === 0) return isGone;
  // The move's report needs this evidence, which goes with the Pods.
  await recordPods(signal);
  await stopPods(place, placement, covered, pods, signal);
  return true;
}
