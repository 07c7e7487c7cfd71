/**
 * The background job that syncs a scenario's warm standby. It applies the newest recovery point when that changes and
 * at intervals, and removes the standby when it is no longer wanted. standby-view.ts turns the results into status.
 */

import type { KubeObject } from '../../../api/object.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { DRScenarioEventReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import { between, type Instant, minutes, seconds, type Tick } from '../../../domain/base/time.ts';
import { currentAsOf } from '../../../domain/data/points/point-age.ts';
import { specToRead } from '../../../domain/data/points/point-data.ts';
import { lossesIn } from '../../../domain/data/points/source-losses.ts';
import { mayDelete } from '../../../domain/executions/deletion/may-delete.ts';
import type { Removal, StandbyReport } from '../../../replication/engine.ts';
import type { ScenarioIdentity } from '../../../replication/scenario.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { describeError } from '../../../system/runtime/log.ts';
import { type BackgroundJobs, createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import type { Deps } from '../../deps.ts';
import type { CaptureOutcome } from '../capture/outcome.ts';
import type { Decision } from '../decide.ts';
import { explainFailure } from '../feature.ts';
import { isPreviousRegion } from '../fencing/view.ts';
import { identityOf, outageOf, pointSlot, type ScenarioInputs } from '../inputs.ts';

interface StandbyTarget {
  readonly scenario: ScenarioIdentity;
  /** The scenario itself, for Events. */
  readonly object: KubeObject;
  /** The region of the standby. */
  readonly region: string;
  /** Refers to the store that holds the point. */
  readonly spec: DRScenarioSpec;
  /** Set if the region is known to be down, in which case it is not queried. */
  readonly outage: string | undefined;
}

export type StandbyRequest =
  | (StandbyTarget & {
      readonly kind: 'keep';
      readonly generation: number;
      readonly point: string;
      /** When the source was last seen to match the point. */
      readonly asOf: Instant | undefined;
      /** Whether to delete standby objects that are not in the point. */
      readonly isPruning: boolean;
    })
  | (StandbyTarget & { readonly kind: 'end' });

export type StandbyResult =
  | { readonly kind: 'kept'; readonly point: string; readonly report: StandbyReport }
  | { readonly kind: 'ended'; readonly removal: Removal }
  | { readonly kind: 'unknown'; readonly message: string };

/** The in-memory result of the last sync. After a restart everything is synced again. */
export interface StandbyCache {
  readonly answer: StandbyResult;
  readonly request: StandbyRequest;
  readonly at: Instant;
  readonly tick: Tick;
  /** The kinds that may have standby objects. Undefined until all kinds have been scanned. */
  readonly kinds: ReadonlySet<string> | undefined;
}

type StandbyDeps = Deps<'clusters' | 'engine' | 'restorer' | 'clock' | 'log' | 'events'>;

/** Drift in the standby is corrected within this time, even without captures. */
const SYNC_INTERVAL = minutes(1);
/** A capture that found no changes triggers a sync if the last one is older than this. */
const SYNC_AFTER_CAPTURE = seconds(15);
/** The delay after a sync that had problems. */
const RETRY_DELAY = seconds(15);
/** The minimum time between syncs, however often the RPO requires a capture. */
const MIN_INTERVAL = seconds(5);

/** @returns undefined if no standby is wanted, or a failover may need the recovery cluster */
export function standbyRequestOf(
  inputs: ScenarioInputs,
  { effectiveSpec, capture, acceptedGeneration }: Decision,
  captured: CaptureOutcome | undefined,
): StandbyRequest | undefined {
  if (effectiveSpec === undefined) return undefined;
  // The source may soon be marked Failed. Keep the recovery cluster idle for the failover.
  if (inputs.regions.get(effectiveSpec.source.region)?.verdict === 'Unreachable') return undefined;
  const { status } = inputs.parsed;
  if (isPreviousRegion(status, effectiveSpec.recovery.region)) return undefined;
  const { standby } = status;
  const wants = isStandbyWanted(effectiveSpec);
  const wanted = (region: string): StandbyTarget => ({
    scenario: identityOf(inputs),
    object: inputs.object,
    region,
    spec: effectiveSpec,
    outage: outageOf(inputs, region),
  });
  const { isGranted } = mayDelete(standby, { kind: 'Superseded', guard: status });
  // An outdated standby would conflict with the successor's failover.
  if (standby !== undefined && status.ownership?.state === 'TakenOver')
    return isGranted && outageOf(inputs, effectiveSpec.source.region) === undefined
      ? { kind: 'end', ...wanted(standby.region) }
      : undefined;
  if (capture.kind === 'held') return undefined;
  if (standby !== undefined && (!wants || standby.region !== effectiveSpec.recovery.region))
    return { kind: 'end', ...wanted(standby.region) };
  const { recoveryPoint } = status;
  const success = captured?.kind === 'succeeded' ? captured : undefined;
  const point = success?.point.manifest.name ?? recoveryPoint?.name;
  if (!wants || point === undefined) return undefined;
  const asOf = recoveryPoint && currentAsOf(recoveryPoint);
  const spec =
    success === undefined
      ? specToRead(recoveryPoint ?? {}, status.acceptedSpec, effectiveSpec)
      : effectiveSpec;
  // A mass deletion in the source may be a mistake, so keep the standby's copies.
  const isPruning = isGranted && lossesIn(success?.vanished).length === 0;
  const common = { spec, generation: acceptedGeneration ?? 0, point, asOf, isPruning };
  return { kind: 'keep', ...wanted(effectiveSpec.recovery.region), ...common };
}

/** Requires the native engine. Velero never updates existing objects, so it could not activate a standby. */
export const isStandbyWanted = ({ replication }: DRScenarioSpec): boolean =>
  replication.standby === 'Warm' && replication.engine === 'native';

/**
 * An execution that starts cancels this job. Requests that are still in flight at that moment cannot change objects
 * that the execution has activated (see replication/restore/standby/guard.ts).
 */
export function createStandbys(deps: StandbyDeps & JobQueues): BackgroundJobs<StandbyRequest, StandbyCache> {
  return createBackgroundJobs<StandbyRequest, StandbyCache>(deps, {
    slot: ({ spec }) => pointSlot(spec),
    // An error becomes an `unknown` result, unless `signal` aborts or leadership is lost.
    work: async (request, cache, signal) => {
      if (cache !== undefined && !isDue(cache, request, deps.clock.tick())) return cache;
      const kinds = cache?.request.region === request.region ? cache.kinds : undefined;
      const answer = await applyRequest(request, kinds, deps, signal).catch(
        (error: unknown): StandbyResult => {
          signal.throwIfAborted();
          const fields = { scenario: keyText(request.scenario), cluster: request.region };
          deps.log.warn({ ...fields, error: describeError(error) }, 'cannot sync the standby');
          return { kind: 'unknown', message: explainFailure(error) };
        },
      );
      if (answer.kind === 'kept') reportChanges(request, answer.report, deps);
      const known = answer.kind === 'kept' ? answer.report.kinds : kinds;
      return { answer, request, at: deps.clock.now(), tick: deps.clock.tick(), kinds: known };
    },
  });
}

function isDue({ answer, request: before, tick }: StandbyCache, request: StandbyRequest, now: Tick): boolean {
  const age = between(tick, now);
  if (before.kind !== request.kind || before.region !== request.region) return true;
  if (request.kind === 'keep' && before.kind === 'keep') {
    if (before.generation !== request.generation) return true;
    if (before.point !== request.point && answer.kind === 'kept') return age >= MIN_INTERVAL;
    if (before.asOf !== request.asOf && isHealthy(answer)) return age >= SYNC_AFTER_CAPTURE;
  }
  return age >= (isHealthy(answer) ? SYNC_INTERVAL : RETRY_DELAY);
}

function isHealthy(answer: StandbyResult): boolean {
  if (answer.kind === 'unknown') return false;
  if (answer.kind === 'ended') return answer.removal.problems.length === 0;
  const { differences, collisions } = answer.report;
  return differences.length === 0 && collisions.length === 0;
}

/** @throws KubeError, StoreError, PointDamagedError, InvalidTransformsError */
async function applyRequest(
  request: StandbyRequest,
  kinds: ReadonlySet<string> | undefined,
  deps: StandbyDeps,
  signal: AbortSignal,
): Promise<StandbyResult> {
  const { scenario, spec, region, outage } = request;
  if (outage !== undefined) return { kind: 'unknown', message: outage };
  const access = deps.clusters.region(region, scenario);
  if (access.kind === 'unavailable')
    return { kind: 'unknown', message: `${region} cannot be reached: ${access.message}` };
  const { cluster } = access;
  if (request.kind === 'end') {
    const removal = await deps.restorer(spec, scenario).removeStandby(scenario, cluster, signal);
    return { kind: 'ended', removal };
  }
  const { point, isPruning } = request;
  const report = await deps
    .engine(spec, scenario)
    .reconcileStandby?.({ scenario, spec, point, kinds, isPruning }, cluster, signal);
  if (report === undefined)
    return { kind: 'unknown', message: 'the replication engine does not support a standby' };
  return { kind: 'kept', point, report };
}

function reportChanges(
  { object, region, scenario }: StandbyRequest,
  report: StandbyReport,
  deps: StandbyDeps,
): void {
  const fields = { scenario: keyText(scenario), cluster: region };
  for (const repaired of report.repaired) {
    const message = `${repaired.object} was changed in ${region} (${repaired.message}) and has been reverted`;
    deps.events.record(object, 'Warning', 'StandbyRepaired' satisfies DRScenarioEventReason, message);
    deps.log.warn(fields, message);
  }
  if (report.pruned.length > 0)
    deps.log.info(
      { ...fields, objects: report.pruned.slice(0, 16) },
      'removed obsolete objects from the standby',
    );
}
