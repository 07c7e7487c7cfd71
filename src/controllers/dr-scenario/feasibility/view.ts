/** Combines the RTO forecast and the dry-run results into the `Feasible` condition and status fields. Pure. */

import { isDeepStrictEqual } from 'node:util';
import { parseRefKey } from '../../../api/object.ts';
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { findCondition } from '../../../domain/base/conditions.ts';
import {
  elapsed,
  fromRfc3339,
  type Instant,
  type Millis,
  millis,
  minutes,
  parseDuration,
  rpoOf,
  toRfc3339,
} from '../../../domain/base/time.ts';
import { judgePlatform } from '../../../domain/data/platform/findings.ts';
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
  STORE_FIELD,
  snapshotFindings,
  storeFindings,
} from '../../../domain/executions/feasibility/source-region/services.ts';
import { volumeRpos } from '../../../domain/executions/feasibility/volume-rpo.ts';
import type { PastCaptures } from '../../../domain/executions/protection/past-captures.ts';
import { hostnamesOf } from '../../../domain/graph/dns/desired.ts';
import type { MissingDependency } from '../../../domain/records/scenario/feasibility-finding.ts';
import type { Standing } from '../../region-order.ts';
import { lastCapture } from '../capture/gather-schedule.ts';
import type { CaptureOutcome } from '../capture/outcome.ts';
import type { Decision } from '../decide.ts';
import { newestPointOf, type ScenarioInputs } from '../inputs.ts';
import type { FeasibilityCache } from './check.ts';

// Combines the platform check with the other scenarios of the region. Without a new result, the last one stands.

/** What decides whether a failover may leave out the scenario, or a fence its controllers. */
const basisOf = (spec: DRScenarioSpec | undefined) =>
  spec && [
    spec.source.region,
    spec.recovery.region,
    spec.resources,
    spec.dns.records,
    spec.dependencies.infer,
  ];

/** An edit takes effect at once, because no check may be possible before the failover. */
export function publishedPlatform(
  cache: FeasibilityCache | undefined,
  before: DRScenarioStatus,
  { accepted, acceptedGeneration = 0 }: Pick<Decision, 'accepted' | 'acceptedGeneration'>,
): DRScenarioStatus['platform'] {
  const status = platformStatusOf(cache?.generation === acceptedGeneration ? cache : undefined, before);
  if (status === undefined || isDeepStrictEqual(basisOf(accepted), basisOf(before.acceptedSpec)))
    return status;
  const { addOn: _, shared, ...links } = status;
  return { ...links, ...(shared && accepted?.dependencies.infer === true && { shared }) };
}

function platformStatusOf(
  cache: FeasibilityCache | undefined,
  before: DRScenarioStatus,
): DRScenarioStatus['platform'] {
  const { needs: earlier = [], ...rest } =
    (cache?.platform?.kind === 'answered' ? cache.platform.value.status : before.platform) ?? {};
  const needs = earlier.filter(isStillLacking(cache));
  const status = { ...(needs.length > 0 && { needs }), ...rest };
  return Object.keys(status).length === 0 ? undefined : status;
}

const isStillLacking =
  (cache: FeasibilityCache | undefined) =>
  ({ what }: { readonly what: string }): boolean =>
    cache?.lacking?.some((one) => one.what === what) ?? true;

function platformView(
  cache: FeasibilityCache,
  before: DRScenarioStatus,
  region: string,
  standing: Standing | undefined,
): ReturnType<typeof judgePlatform> & { readonly dryRun: RecoveryDryRun; readonly isProvided?: true } {
  const { answer, platform } = cache;
  const status = platformStatusOf(cache, before);
  // Nothing is restored, so the region's own installation is no conflict.
  if (status?.addOn === 'Provided' && answer.kind === 'rehearsed') {
    const unchecked = [`${region} has its own installation of this add-on, which is used instead`];
    const dryRun = {
      kind: answer.kind,
      accepted: answer.accepted,
      notRehearsed: [],
      findings: [],
      unchecked,
    };
    const notes = platform?.kind === 'answered' ? platform.value.leftBehind : before.feasibility?.notes;
    return { findings: [], notes: notes ?? [], isProvided: true, dryRun };
  }
  if (platform?.kind === 'answered')
    return {
      ...judgePlatform(
        platform.value.unserved.filter(isStillLacking(cache)),
        region,
        (name) => standing?.arriving(name) ?? [],
      ),
      dryRun: answer,
    };
  const others = answer.kind === 'rehearsed' ? answer.findings : [];
  const needsRegistry = status?.needs?.some(({ registry }) => registry) === true;
  // The finding may be about another object of that kind, in an earlier point.
  const lacksController = (object: string): boolean =>
    cache.lacking?.some(({ by }) => parseRefKey(by)?.kind === parseRefKey(object)?.kind) ?? true;
  const findings = (before.feasibility?.findings ?? []).filter(
    ({ reason, object }) =>
      (reason === 'ControllerMissing' && lacksController(object)) ||
      (reason === 'DependsOnSourceRegion' && needsRegistry && !others.some((one) => one.object === object)),
  );
  const dryRun: RecoveryDryRun =
    platform === undefined || answer.kind !== 'rehearsed' || others.length > 0
      ? answer
      : {
          kind: 'not-rehearsed',
          message: `the controllers of the regions could not be compared: ${platform.problem}`,
        };
  return { findings, notes: [], dryRun };
}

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
  ended?: CaptureOutcome,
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
  const earlier = inputs.parsed.status.feasibility?.findings ?? [];
  const verdict = decideFeasibility({
    rpo: rpoOf(effectiveSpec),
    rto: parseDuration(effectiveSpec.objectives.rto) ?? millis(0),
    captures: captures.length > 0 ? captures : lastCapture(inputs.parsed.status),
    snapshotWait: snapshotWaitOf(volumes),
    isLeavingSnapshots:
      ended?.kind === 'succeeded'
        ? ended.point.manifest.volumes?.some(({ slowSnapshots }) => slowSnapshots?.isEnding)
        : volumes?.some((volume) => volume.isLeavingSnapshots),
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
        : (standing?.shortages ?? earlier.filter(({ reason }) => reason === 'RegionTooSmall')),
    platform: platform?.findings ?? [],
    store: [
      // A bucket cannot report its region while that region is down.
      ...(effectiveSpec.replication.store.gcs !== undefined && cache?.store === undefined
        ? earlier.filter(({ object }) => object === STORE_FIELD)
        : storeFindings(effectiveSpec, providerRegion, cache?.store?.region)),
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
  { executions, regions, parsed }: ScenarioInputs,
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
    volumes: parsed.status.volumes,
    attachments: dryRun?.kind === 'rehearsed' ? dryRun.attachments : undefined,
    // The other region's durations do not include the start of this one's nodes.
    durations: needsNewNodes ? own : withBorrowed(own, measuredDurations(journals, spec.source.region)),
  });
  const autoscaling = regions.get(spec.recovery.region)?.autoscaling;
  return needsNewNodes && autoscaling !== undefined
    ? withNodeStart(predicted, parseDuration(autoscaling.nodeStartTime) ?? millis(0))
    : predicted;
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

// How long the dry run of an earlier process stands in for a new one, however often the operator restarts.

function isWithin(limit: Millis, recorded: string | undefined, now: Instant): boolean {
  const at = fromRfc3339(recorded ?? '');
  return at !== undefined && Math.abs(elapsed(at, now)) < limit;
}

export const isRecentDryRun = (recorded: string | undefined, now: Instant): boolean =>
  isWithin(minutes(30), recorded, now);

/** Frequent dry runs with the same result must not each cause a status write. */
export const dryRunTime = (recorded: string | undefined, ended: Instant | undefined): string | undefined =>
  ended === undefined || isWithin(minutes(10), recorded, ended) ? recorded : toRfc3339(ended);
