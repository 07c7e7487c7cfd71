/**
 * Maintains and reports the regional copy of a scenario's newest recovery point. The volume maintenance job calls it
 * before and after each refresh, so that the pre-filled volumes never hold a point that was not copied first.
 */

import type { ConditionUpdate } from '../../../domain/base/conditions.ts';
import { between, elapsed, type Instant, minutes, type Tick } from '../../../domain/base/time.ts';
import type { CopyState, MaintenanceRequest } from '../../../replication/engine.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { withSecondAttempt } from '../../../system/request-outcome.ts';
import { StoreError } from '../../../system/store/store.ts';
import type { Deps } from '../../deps.ts';
import { condition } from '../condition.ts';

export interface CopyRequest
  extends Pick<MaintenanceRequest, 'scenario' | 'spec' | 'point' | 'listed' | 'guard'> {
  /** The point from before an unconfirmed loss. */
  readonly lastGood?: string | undefined;
  /** Set once the application has moved. */
  readonly departurePoint?: string | undefined;
}

export interface CopyResult extends CopyState {
  readonly region: string;
  readonly at: Instant;
  readonly tick: Tick;
  /** A volume that it counted may have been removed since. */
  readonly isOutdated?: boolean;
}

export type CopyDeps = Deps<'engine' | 'clusters' | 'clock' | 'log'>;

const CHECK_INTERVAL = minutes(2);
const RESULT_LIFETIME = minutes(15);

export const isCopyCheckDue = (last: CopyResult | undefined, now: Tick): boolean =>
  last !== undefined && (last.isOutdated === true || between(last.tick, now) >= CHECK_INTERVAL);

/** @returns undefined if the scenario's engine or recovery region has no regional copies */
export async function syncRegionalCopy(
  { scenario, spec, point: newest, listed, lastGood, guard, departurePoint: departure }: CopyRequest,
  { engine, clusters, clock }: CopyDeps,
  signal: AbortSignal,
): Promise<CopyResult | undefined> {
  const { region } = spec.recovery;
  const { regionalCopies } = engine(spec, scenario);
  if (regionalCopies === undefined) return undefined;
  const access = clusters.region(region, scenario);
  const state =
    access.kind === 'unavailable'
      ? { problem: access.message }
      : await regionalCopies(scenario, access.cluster)
          .sync({ newest, departure, lastGood, listed, guard }, signal)
          .catch(asProblem);
  signal.throwIfAborted();
  return state && { ...state, region, at: clock.now(), tick: clock.tick() };
}

/** Removes the copies from the region that the application has moved to. */
export async function removeUsedCopies(
  { scenario, spec, guard, departurePoint }: CopyRequest,
  { engine, clusters, log }: CopyDeps,
  signal: AbortSignal,
): Promise<void> {
  if (departurePoint === undefined) return;
  const access = clusters.region(spec.source.region, scenario);
  if (access.kind === 'unavailable') return;
  const copies = engine(spec, scenario).regionalCopies?.(scenario, access.cluster);
  if (copies === undefined) return;
  await withSecondAttempt(() => copies.remove(guard, signal), signal).catch((error: unknown) =>
    log.warn({ ...asProblem(error) }, 'cannot remove the regional copies from the active region'),
  );
}

function asProblem(error: unknown): CopyState {
  if (error instanceof KubeError || error instanceof StoreError) return { problem: error.message };
  throw error;
}

/** @returns undefined without a recent result, which removes the condition */
export function regionalCopyCondition(
  result: CopyResult | undefined,
  now: Instant,
): ConditionUpdate | undefined {
  if (result === undefined || elapsed(result.at, now) > RESULT_LIFETIME) return undefined;
  const { problem, region } = result;
  const type = 'RegionalCopyReady';
  if (problem !== undefined) {
    const message = `a failover to the newest recovery point needs the store: ${problem}`;
    return condition(type, 'False', 'RegionalCopyIncomplete', message);
  }
  const message = `${region} has a copy of the last pre-filled recovery point, so a failover does not need the store unless it interrupts a refresh`;
  return condition(type, 'True', 'RegionalCopyComplete', message);
}
