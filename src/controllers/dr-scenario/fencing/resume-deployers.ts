/**
 * Resumes deployers in management clusters between moves. Neither a move nor a fence waits for such a cluster, so this
 * is retried until it responds.
 */

import { between, seconds, type Tick } from '../../../domain/base/time.ts';
import { isChanging } from '../../../domain/executions/fencing/state.ts';
import { type DeployerHost, inManagementCluster } from '../../../recovery/gitops/deployer-hosts.ts';
import { resumeDeployers } from '../../../recovery/gitops/suspend.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import type { FencingDeps } from './read-fences.ts';
import type { FencingRequest, FencingResult } from './request.ts';

export interface Resumption {
  /** Identifies the move and the state of its fence. */
  readonly id: string;
  readonly failedAt?: Tick;
}

const TIMEOUT = seconds(5);
const RETRY_DELAY = seconds(30);

export async function resumeInManagementClusters(
  { scenario, spec, regions, targetPlacement }: FencingRequest,
  { placement, state, fences }: FencingResult,
  last: Resumption | undefined,
  { clusters, clock, log }: FencingDeps,
  signal: AbortSignal,
): Promise<Resumption | undefined> {
  const hasMoved = (placement ?? targetPlacement) !== undefined;
  if (spec.gitOps?.suspend === false || !hasMoved || isChanging(state)) return last;
  const fenced = fences.find((fence) => fence.state === 'Closed' && fence.region === placement?.left?.region);
  const accesses = regions.map(({ region }) => ({ region, access: clusters.region(region, scenario) }));
  const id = [
    placement?.epoch,
    targetPlacement?.epoch,
    fenced?.region,
    ...accesses.map(({ access }) => access.kind),
  ].join();
  if (last?.id === id && (last.failedAt === undefined || between(last.failedAt, clock.tick()) < RETRY_DELAY))
    return last;
  const problems = await Promise.all(
    accesses.map(async ({ region, access }) => {
      if (access.kind === 'unavailable') return undefined;
      const until = region === fenced?.region ? 'ApplicationLeaves' : 'ExecutionEnds';
      const resume = (host: DeployerHost, bounded: AbortSignal) =>
        resumeDeployers(scenario, host, until, bounded);
      return (await inManagementCluster(access, { clock, time: TIMEOUT }, signal, resume)).problem;
    }),
  );
  const error = problems.find((problem) => problem !== undefined);
  if (error === undefined) return { id };
  if (last?.id !== id) log.warn({ scenario: keyText(scenario), error }, 'cannot resume deployers; retrying');
  return { id, failedAt: clock.tick() };
}
