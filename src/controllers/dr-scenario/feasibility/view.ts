/** Combines the RTO forecast and the dry-run results into the `Feasible` condition and status fields. Pure. */
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { findCondition } from '../../../domain/base/conditions.ts';
import { type Instant, type Millis, millis, parseDuration } from '../../../domain/base/time.ts';
import type { MissingDependency } from '../../../domain/data/platform/missing-dependency.ts';
import { snapshotLimit, snapshotWaitOf } from '../../../domain/data/volumes/snapshots.ts';
import { withNodeStart } from '../../../domain/executions/feasibility/capacity-autoscaling.ts';
import { measuredDurations, withBorrowed } from '../../../domain/executions/feasibility/durations.ts';
import {
  decideFeasibility,
  type Feasibility,
  type RecoveryDryRun,
  skippedCount,
} from '../../../domain/executions/feasibility/feasibility.ts';
import { planFindings } from '../../../domain/executions/feasibility/feasibility-units.ts';
import { type Forecast, forecast } from '../../../domain/executions/feasibility/forecast.ts';
import {
  route53Notes,
  snapshotFindings,
  storeFindings,
} from '../../../domain/executions/feasibility/source-region/services.ts';
import { volumeRpos } from '../../../domain/executions/feasibility/volume-rpo.ts';
import type { PastCaptures } from '../../../domain/executions/protection/past-captures.ts';
import { hostnamesOf } from '../../../domain/graph/dns/desired.ts';
import type { Standing } from '../../region-order.ts';
import type { Decision } from '../decide.ts';
import { newestPointOf, type ScenarioInputs } from '../inputs.ts';
import type { FeasibilityCache } from './check.ts';
import { dryRunTime } from './earlier-result.ts';
import { platformView } from './platform-view.ts';

export interface FeasibilityView {
  readonly verdict: Feasibility;
  readonly forecast: Forecast | undefined;
  readonly recovery: RecoveryDryRun;
  readonly dryRunAt?: Instant | undefined;
  readonly lacks: readonly MissingDependency[];
}

/** The schema's limit for findings and notes. */
const MAX_LISTED_FINDINGS = 64;

/**
 * @returns undefined to keep the current status: no spec is in effect, an execution is using the recovery region, or
 * this process has not run a check yet
 */
export function feasibilityView(
  inputs: ScenarioInputs,
  decision: Decision,
  captures: PastCaptures['durations'],
  cache: FeasibilityCache | undefined,
  standing?: Standing,
): FeasibilityView | undefined {
  const { effectiveSpec, activeRegion, running } = decision;
  if (effectiveSpec === undefined || running !== undefined) return undefined;
  if (cache === undefined && newestPointOf(inputs) !== undefined) return undefined;
  const isFailedOver = activeRegion !== effectiveSpec.source.region;
  const graph = cache?.graph;
  const predicted = graph === undefined ? undefined : predict(inputs, effectiveSpec, graph, cache?.answer);
  const providerRegion = inputs.regions.get(effectiveSpec.source.region)?.providerRegion;
  const isMissing = (lack: MissingDependency): boolean => (standing?.providersOf(lack) ?? []).length === 0;
  const platform =
    isFailedOver || cache === undefined
      ? undefined
      : platformView(cache, inputs.parsed.status, effectiveSpec.recovery.region, standing);
  const lacks =
    isFailedOver || platform?.isProvided === true
      ? (platform?.notes ?? [])
      : [
          ...route53Notes(hostnamesOf(effectiveSpec), providerRegion),
          ...(platform?.notes ?? []),
          ...(cache?.lacks ?? []).filter(isMissing),
        ];
  const recovery = isFailedOver ? failedOverResult(activeRegion) : (platform?.dryRun ?? NO_POINT);
  const { volumes, conditions = [] } = inputs.parsed.status;
  const verdict = decideFeasibility({
    rpo: parseDuration(effectiveSpec.objectives.rpo) ?? millis(0),
    rto: parseDuration(effectiveSpec.objectives.rto) ?? millis(0),
    captures: captures.length > 0 ? captures : lastCapture(inputs.parsed.status),
    snapshotWait: snapshotWaitOf(volumes),
    volumes: volumeRpos(volumes),
    snapshotLimit: snapshotLimit(effectiveSpec.replication.volumes, volumes),
    forecast: predicted,
    recovery,
    isTested: findCondition(conditions, 'Proven')?.status === 'True',
    plan:
      graph === undefined
        ? []
        : planFindings({ name: `recovery point ${cache?.point}`, ...graph }, hostnamesOf(effectiveSpec)),
    region:
      isFailedOver || graph === undefined
        ? []
        : (standing?.shortages ??
          inputs.parsed.status.feasibility?.findings.filter(({ reason }) => reason === 'RegionTooSmall') ??
          []),
    platform: platform?.findings ?? [],
    store: [
      ...storeFindings(effectiveSpec, providerRegion),
      ...snapshotFindings(volumes ?? [], providerRegion),
    ],
    lacks,
  });
  return { verdict, forecast: predicted, recovery, dryRunAt: cache?.dryRunAt, lacks };
}

const NO_POINT: RecoveryDryRun = {
  kind: 'not-rehearsed',
  message: 'the dry run in the recovery cluster starts once there is a recovery point',
};

const failedOverResult = (region: string | undefined): RecoveryDryRun => ({
  kind: 'not-rehearsed',
  message: `the workload has failed over to ${region ?? 'an unknown region'}, so no dry run is performed`,
});

function predict(
  { executions, regions }: ScenarioInputs,
  spec: DRScenarioSpec,
  graph: NonNullable<FeasibilityCache['graph']>,
  dryRun: RecoveryDryRun | undefined,
): Forecast {
  const journals = executions.map(({ status }) => status);
  const needsNewNodes = dryRun?.kind === 'rehearsed' && dryRun.needsNewNodes === true;
  const own = measuredDurations(journals, spec.recovery.region);
  const predicted = forecast({
    ...graph,
    hostnames: hostnamesOf(spec),
    attachments: dryRun?.kind === 'rehearsed' ? dryRun.attachments : undefined,
    // The other region's durations do not include the start of this one's nodes.
    durations: needsNewNodes ? own : withBorrowed(own, measuredDurations(journals, spec.source.region)),
  });
  const autoscaling = regions.get(spec.recovery.region)?.autoscaling;
  return needsNewNodes && autoscaling !== undefined
    ? withNodeStart(predicted, parseDuration(autoscaling.nodeStartTime) ?? millis(0))
    : predicted;
}

/** Falls back to the one duration that an earlier process wrote to the status. */
function lastCapture({ replication }: DRScenarioStatus): readonly Millis[] {
  const duration = replication?.lastCaptureMillis;
  return duration === undefined || replication?.wasFirstCopy === true ? [] : [millis(duration)];
}

/** The feasibility fields of the status. Findings are replaced; other unknown values keep their previous state. */
export function feasibilityStatus(
  before: DRScenarioStatus,
  view: FeasibilityView | undefined,
): Pick<DRScenarioStatus, 'feasibility' | 'rto'> {
  if (view === undefined) return { feasibility: before.feasibility, rto: before.rto };
  const { recovery, verdict, lacks } = view;
  const notes = lacks
    .slice(0, MAX_LISTED_FINDINGS)
    .map(({ object, message, remedy }) => ({ object, message, remedy }));
  const counts =
    recovery.kind === 'rehearsed'
      ? {
          accepted: recovery.accepted,
          notRehearsed: skippedCount(recovery),
          dryRunAt: dryRunTime(before.feasibility?.dryRunAt, view.dryRunAt),
        }
      : {};
  const findings = verdict.findings
    .slice(0, MAX_LISTED_FINDINGS)
    .map(({ object, reason, message, remedy, mayStart }) => ({
      ...(mayStart && { mayStart }),
      object,
      reason,
      message,
      remedy,
    }));
  return {
    feasibility: { ...counts, findings, ...(notes.length > 0 && { notes }) },
    rto: { ...before.rto, ...predictions(view.forecast) },
  };
}

const predictions = (predicted: Forecast | undefined) =>
  predicted && {
    predictedP50Millis: Math.round(predicted.p50.total),
    predictedP95Millis: Math.round(predicted.p95.total),
    basis: predicted.basis,
  };
