/** What is said of a scenario's feasibility: forecast and answers put together, for condition and status. Pure. */
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { ConditionUpdate } from '../../../domain/conditions.ts';
import { hostnamesOf } from '../../../domain/dns/desired.ts';
import { measuredDurations } from '../../../domain/feasibility/durations.ts';
import {
  decideFeasibility,
  type Feasibility,
  type Rehearsed,
} from '../../../domain/feasibility/feasibility.ts';
import { type Forecast, forecast } from '../../../domain/feasibility/forecast.ts';
import type { Lack } from '../../../domain/feasibility/missing-dependencies/lack.ts';
import { planFindings } from '../../../domain/feasibility/plan-findings.ts';
import { snapshotFindings, storeFindings } from '../../../domain/feasibility/store-place.ts';
import type { PastCaptures } from '../../../domain/protection/past-captures.ts';
import { type Millis, millis, parseDuration } from '../../../domain/time.ts';
import { snapshotLimit } from '../../../domain/volumes/snapshot-rate.ts';
import type { Decision } from '../decide.ts';
import { newestPointOf, type ScenarioWorld } from '../world.ts';
import type { FeasibilityCache } from './feasible.ts';

export interface FeasibilityView {
  readonly verdict: Feasibility;
  readonly forecast: Forecast | undefined;
  readonly recovery: Rehearsed;
  readonly lacks: readonly Lack[];
}

/** Room in status; more findings than a person reads. */
const LISTED = 64;

/**
 * @returns undefined when nothing new can be said: no spec in force, an execution has the recovery region for
 * itself, or this process has not asked yet, and what an earlier one said holds until then
 */
export function feasibilityView(
  world: ScenarioWorld,
  decision: Decision,
  captures: PastCaptures['durations'],
  cache: FeasibilityCache | undefined,
): FeasibilityView | undefined {
  const { inForce, activeRegion, running } = decision;
  if (inForce === undefined || running !== undefined) return undefined;
  if (cache === undefined && newestPointOf(world) !== undefined) return undefined;
  const isAway = activeRegion !== inForce.source.region;
  const graph = cache?.graph;
  const predicted = graph === undefined ? undefined : predict(world, inForce, graph);
  const lacks = isAway ? [] : (cache?.lacks ?? []);
  const recovery = isAway ? away(activeRegion) : (cache?.answer ?? NO_POINT);
  const { volumes } = world.parsed.status;
  const providerRegion = world.regions.get(inForce.source.region)?.providerRegion;
  const verdict = decideFeasibility({
    rpo: parseDuration(inForce.objectives.rpo) ?? millis(0),
    rto: parseDuration(inForce.objectives.rto) ?? millis(0),
    captures: captures.length > 0 ? captures : lastCapture(world.parsed.status),
    snapshotLimit: snapshotLimit(inForce.replication.volumes, volumes),
    forecast: predicted,
    recovery,
    plan:
      graph === undefined
        ? []
        : planFindings({ name: `recovery point ${cache?.point}`, ...graph }, hostnamesOf(inForce)),
    store: [...storeFindings(inForce, providerRegion), ...snapshotFindings(volumes ?? [], providerRegion)],
    lacks,
  });
  return { verdict, forecast: predicted, recovery, lacks };
}

const NO_POINT: Rehearsed = {
  kind: 'not-rehearsed',
  message: 'the recovery cluster is asked once there is a recovery point',
};

const away = (region: string | undefined): Rehearsed => ({
  kind: 'not-rehearsed',
  message: `the workload runs in ${region ?? 'an unknown region'} since a failover; nothing is rehearsed for it there`,
});

function predict(
  { executions }: ScenarioWorld,
  spec: DRScenarioSpec,
  graph: NonNullable<FeasibilityCache['graph']>,
): Forecast {
  const journals = executions.map(({ status }) => status);
  return forecast({
    ...graph,
    hostnames: hostnamesOf(spec),
    durations: measuredDurations(journals, spec.recovery.region),
  });
}

/** Of an earlier process: one measurement is better than none. */
function lastCapture({ replication }: DRScenarioStatus): readonly Millis[] {
  const duration = replication?.lastCaptureMillis;
  return duration === undefined ? [] : [millis(duration)];
}

export function feasibleCondition({ verdict }: FeasibilityView): ConditionUpdate {
  const { status, reason, message } = verdict;
  return { type: 'Feasible', status, reason, message };
}

/** What of the status speaks of feasibility; what is not known now is left as it was, but for findings. */
export function feasibilityStatus(
  before: DRScenarioStatus,
  view: FeasibilityView | undefined,
): Pick<DRScenarioStatus, 'feasibility' | 'rto'> {
  if (view === undefined) return { feasibility: before.feasibility, rto: before.rto };
  const { recovery, verdict, lacks } = view;
  const notes = lacks.length === 0 ? {} : { notes: lacks.slice(0, LISTED).map((lack) => ({ ...lack })) };
  const counts =
    recovery.kind === 'rehearsed'
      ? {
          accepted: recovery.accepted,
          notRehearsed: recovery.notRehearsed.reduce((sum, { objects }) => sum + objects, 0),
        }
      : {};
  const findings = verdict.findings.slice(0, LISTED).map(({ object, reason, message, remedy }) => ({
    object,
    reason,
    message,
    remedy,
  }));
  return {
    feasibility: { ...counts, findings, ...notes },
    rto: { ...before.rto, ...predictions(view.forecast) },
  };
}

function predictions(predicted: Forecast | undefined) {
  return predicted === undefined
    ? {}
    : {
        predictedP50Millis: Math.round(predicted.p50.total),
        predictedP95Millis: Math.round(predicted.p95.total),
        basis: predicted.basis,
      };
}
