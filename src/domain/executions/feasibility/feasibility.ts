/**
 * Computes the `Feasible` condition: compares the RPO with capture durations and the RTO with the forecast, and adds the
 * result of the dry run in the recovery cluster. Messages include the numbers, so that users can pick a workable value.
 */

import { findingReason } from '../../../api/v1alpha1/dr-scenario-feasibility.ts';
import type { DRScenarioReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import { counted, firstFew, firstLines } from '../../base/first-few.ts';
import { sumOf } from '../../base/quantity.ts';
import { formatDuration, type Millis, millis, nearestRank, seconds, toSeconds } from '../../base/time.ts';
import type { SnapshotLimit } from '../../data/volumes/snapshots.ts';
import type { MissingDependency } from '../../records/scenario/feasibility-finding.ts';
import { describeFinding, type Finding } from '../../records/scenario/feasibility-finding.ts';
import { shortestRpo } from '../protection/capture-schedule.ts';
import type { Samples } from './durations.ts';
import { type Basis, type Estimate, type Forecast, lengthOf } from './forecast.ts';
import { describeVolumeRpo, type VolumeRpo } from './volume-rpo.ts';

/** The result of the server-side dry run in the recovery cluster. */
export type RecoveryDryRun =
  | {
      readonly kind: 'rehearsed';
      /** The number of objects that the recovery cluster accepted. */
      readonly accepted: number;
      /** The number of objects that the dry run skipped, by reason. */
      readonly notRehearsed: readonly { readonly why: string; readonly objects: number }[];
      /** Other checks that could not be run, each with its reason. */
      readonly unchecked: readonly string[];
      readonly findings: readonly Finding[];
      /** Why the rules of a namespace could not be checked. */
      readonly doubt?: string;
      /** The cluster has no nodes, so its capacity depends on an autoscaler. */
      readonly hasNoNodes?: boolean;
      /** Its nodes, Pods or quotas may not be listed. */
      readonly isCapacityUnchecked?: boolean;
      /** The region declares an autoscaler, which must add nodes for a recovery. */
      readonly needsNewNodes?: boolean;
      /** By key of the PVC: how often a recovery attaches its volume. */
      readonly attachments?: ReadonlyMap<string, number>;
    }
  | { readonly kind: 'not-rehearsed'; readonly message: string };

type DryRun = Extract<RecoveryDryRun, { kind: 'rehearsed' }>;

export interface FeasibilityFacts {
  readonly rpo: Millis;
  readonly rto: Millis;
  /** The durations of recent captures, from start to verification, newest last. */
  readonly captures: Samples;
  readonly snapshotWait?: Millis;
  /** The next captures will be faster without any change by the user. */
  readonly isLeavingSnapshots?: boolean | undefined;
  readonly volumes?: readonly VolumeRpo[];
  readonly snapshotLimit?: SnapshotLimit | undefined;
  /** Undefined until there is a recovery point. */
  readonly forecast: Forecast | undefined;
  readonly recovery: RecoveryDryRun;
  /** A DR test has passed in the recovery region, which shows more than a dry run. */
  readonly isTested: boolean;
  /** Problems with the location of the recovery points. */
  readonly store: readonly Finding[];
  /** Problems that arise only together with the other scenarios of the region. */
  readonly region?: readonly Finding[];
  /** Missing controllers and registries. */
  readonly platform?: readonly Finding[];
  /** Problems that would prevent planning an execution. */
  readonly plan: readonly Finding[];
  /** Dependencies that will be missing in the recovery region. They are reported but do not make it infeasible. */
  readonly lacks: readonly MissingDependency[];
}

export interface Feasibility {
  readonly status: 'True' | 'False' | 'Unknown';
  readonly reason: DRScenarioReason;
  readonly message: string;
  /** The most serious finding comes first. */
  readonly findings: readonly Finding[];
}

const NO_NODES =
  'the recovery cluster has no nodes, so a recovery depends on its autoscaler: run a DR test to check that nodes are added, and set spec.autoscaling in its RegionHealth';

const MAY_BE_DENIED =
  'A recovery may be denied: to get a definite result, create the namespace in the recovery cluster with its labels, annotations, quotas and LimitRanges';
const AWAIT_DIRECT_READS = 'wait for up to three captures, after which the mover does without slow snapshots';
const UNCHECKED = 'the capacity could not be checked: grant the missing permission, or run a DR test';
const MOSTLY_UNCHECKED =
  'most objects could not be checked: run a DR test, or create the missing namespaces in the recovery cluster';

/** The source has validated such an object against the same CRD, so skipping it raises no doubt. */
export const NO_CRD = 'its CRD is part of the recovery';

const severity = findingReason.options;
/** The message includes this many findings. The rest are listed in the status. */
const MAX_LISTED = 3;

/** Any finding makes the condition False. It is True only if the dry run covered most objects or a DR test passed. */
export function decideFeasibility(facts: FeasibilityFacts): Feasibility {
  const { recovery } = facts;
  const slow = rpoFindings(facts.rpo, facts.captures, facts.snapshotWait, neededRpo(facts));
  const findings = [
    ...facts.store,
    ...facts.plan,
    ...(facts.platform ?? []),
    ...(facts.region ?? []),
    ...(recovery.kind === 'rehearsed' ? recovery.findings : []),
    ...rtoFindings(facts.rto, facts.forecast),
    ...limitFindings(facts),
    ...(facts.isLeavingSnapshots === true
      ? slow.map((finding) => ({ ...finding, remedy: AWAIT_DIRECT_READS }))
      : [...volumeFindings(facts), ...slow]),
  ].toSorted((a, b) => severity.indexOf(a.reason) - severity.indexOf(b.reason));
  const [first] = findings;
  if (first !== undefined)
    return { status: 'False', reason: first.reason, message: describeFindings(findings, recovery), findings };
  if (recovery.kind === 'not-rehearsed')
    return { status: 'Unknown', reason: 'NoDryRun', message: recovery.message, findings };
  const parts = [
    ...dryRunParts(recovery),
    ...(facts.forecast === undefined ? [] : [`predicted RTO ${predicted(facts.forecast)}`]),
    ...(facts.volumes ?? []).slice(0, MAX_LISTED).map(describeVolumeRpo),
    ...missingDependencyParts(facts.lacks),
  ];
  const unknown = (reason: Feasibility['reason'], why: string): Feasibility => {
    return { status: 'Unknown', reason, message: [why, ...parts].join('; '), findings };
  };
  if (recovery.hasNoNodes === true) return unknown('CapacityUnknown', NO_NODES);
  // A DR test cannot settle this, because its namespaces have other names too.
  if (recovery.doubt !== undefined) return unknown('AdmissionUnknown', `${recovery.doubt}. ${MAY_BE_DENIED}`);
  const notRehearsed = recovery.notRehearsed.filter(({ why }) => why !== NO_CRD);
  if (!facts.isTested && skippedCount({ ...recovery, notRehearsed }) > recovery.accepted)
    return unknown('MostObjectsUnchecked', MOSTLY_UNCHECKED);
  if (!facts.isTested && recovery.isCapacityUnchecked === true) return unknown('CapacityUnknown', UNCHECKED);
  return { status: 'True', reason: 'Feasible', message: parts.join('; '), findings };
}

export const skippedCount = ({ notRehearsed }: DryRun): number =>
  sumOf(notRehearsed, ({ objects }) => objects);

function describeFindings(findings: readonly Finding[], recovery: RecoveryDryRun): string {
  const descriptions = findings.map(describeFinding);
  const skipped = recovery.kind === 'not-rehearsed' ? [recovery.message] : [];
  return [...firstLines(descriptions, MAX_LISTED, ', see status.feasibility'), ...skipped].join('; ');
}

function dryRunParts({ accepted, notRehearsed, unchecked }: DryRun): readonly string[] {
  const skipped = notRehearsed.map(({ why, objects }) => `${objects} skipped: ${why}`);
  const summary = `the recovery cluster accepted ${counted(accepted, 'object')} in a dry run`;
  return [summary, ...skipped, ...unchecked];
}

/** Describes the first missing dependency in full and only names the rest, which are listed in the status. */
function missingDependencyParts(lacks: readonly MissingDependency[]): readonly string[] {
  const [first, ...others] = lacks;
  if (first === undefined) return [];
  const names = others.map(({ object }) => object);
  const more = names.length === 0 ? [] : [`also missing: ${firstFew(names, MAX_LISTED)}`];
  return [`missing dependency ${describeFinding(first)}`, ...more];
}

function predicted({ p50, p95, basis }: Forecast): string {
  return `${formatDuration(p50.total)} median, ${formatDuration(p95.total)} p95 (${BASIS[basis]})`;
}

const BASIS: Readonly<Record<Basis, string>> = {
  measured: 'measured in earlier executions',
  mixed: 'from few measurements, or partly estimated by kind',
  prior: 'estimated by kind, not measured yet',
};

/**
 * Only measurements can show that an RTO is too short: the measured steps alone exceed it, or the p95 does and has
 * enough samples.
 */
export function rtoFindings(rto: Millis, forecast: Forecast | undefined): readonly Finding[] {
  if (forecast === undefined) return [];
  const { p50, p95, basis } = forecast;
  const isTooShort = measuredPart(p50) > rto || (basis === 'measured' && p95.total > rto);
  if (!isTooShort) return [];
  const message = `an RTO of ${formatDuration(rto)} is shorter than the predicted ${predicted(forecast)}; slowest steps: ${describeSlowestSteps(p95)}`;
  const remedy = `allow ${formatDuration(roundedUp(p95.total))} or more, or speed up the slowest steps`;
  return [{ object: 'spec.objectives.rto', reason: 'RTOTooShort', message, remedy }];
}

function measuredPart({ path, queueing }: Estimate): number {
  const measured = path.filter(({ basis }) => basis !== 'prior');
  return measured.length === 0 ? 0 : sumOf(measured, lengthOf) + queueing;
}

/** Names the three slowest legs of an estimate. */
export function describeSlowestSteps({ path, queueing }: Estimate): string {
  const legs = path
    .filter((leg) => lengthOf(leg) > 0)
    .toSorted((a, b) => lengthOf(b) - lengthOf(a))
    .slice(0, 3)
    .map((leg) => `${leg.step} ${formatDuration(millis(lengthOf(leg)))}`);
  const busy = queueing > 0 ? [`units waiting to be applied ${formatDuration(queueing)}`] : [];
  return [...legs, ...busy].join(', ');
}

/** The shortest RPO that resolves every finding, so that all of them advise the same. */
function neededRpo({ captures, snapshotLimit, snapshotWait }: FeasibilityFacts): Millis {
  const capture = nearestRank(captures, 0.95);
  const forCaptures = capture === undefined ? 0 : shortestRpo(capture, snapshotWait);
  return millis(Math.max(forCaptures, (snapshotLimit?.interval ?? 0) + (capture ?? 0)));
}

/** A finding makes the scenario AtRisk, so it ends once this many captures in a row were fast enough. */
const RECOVERED_AFTER = 5;

/** @param needed the RPO to advise, if more than the captures limits it */
export function rpoFindings(
  rpo: Millis,
  captures: Samples,
  snapshotWait?: Millis,
  needed?: Millis,
): readonly Finding[] {
  const capture = nearestRank(captures, 0.95);
  if (capture === undefined) return [];
  const cycle = shortestRpo(capture, snapshotWait);
  const recent = millis(Math.max(...captures.slice(-RECOVERED_AFTER)));
  if (rpo >= Math.min(cycle, shortestRpo(recent, snapshotWait))) return [];
  const message = `an RPO of ${formatDuration(rpo)} is shorter than the ${formatDuration(cycle)} needed for two captures and the pause between them (captures take ${formatDuration(capture)}, p95 of ${counted(captures.length, 'sample')})`;
  const remedy = `allow ${formatDuration(roundedUp(needed ?? cycle))} or more, or select fewer resources`;
  return [{ object: 'spec.objectives.rpo', reason: 'RPOTooShort', message, remedy }];
}

/** Names the volumes that make the captures too slow. One slow copy alone is no finding. */
function volumeFindings(facts: FeasibilityFacts): readonly Finding[] {
  const { rpo, captures, volumes = [] } = facts;
  if (rpoFindings(rpo, captures, facts.snapshotWait).length === 0) return [];
  return volumes
    .filter((volume) => volume.isMeasured && volume.rpo > rpo)
    .map(({ claim, evidence, advice }) => ({
      object: claim,
      reason: 'RPOTooShort',
      message: `it cannot hold an RPO of ${formatDuration(rpo)}, because ${evidence}`,
      remedy: `allow ${formatDuration(roundedUp(neededRpo(facts)))} or more${advice === undefined ? '' : `, or ${advice}`}`,
    }));
}

function limitFindings(facts: FeasibilityFacts): readonly Finding[] {
  const { rpo, captures, snapshotLimit } = facts;
  if (snapshotLimit === undefined || snapshotLimit.interval === 0) return [];
  const cycle = millis(snapshotLimit.interval + (nearestRank(captures, 0.95) ?? 0));
  if (rpo >= cycle) return [];
  const message = `an RPO of ${formatDuration(rpo)} cannot be met, because ${snapshotLimit.because}`;
  const remedy = `allow ${formatDuration(roundedUp(neededRpo(facts)))} or more, or lower replication.volumes.minSnapshotInterval if the storage allows it`;
  return [{ object: 'spec.objectives.rpo', reason: 'RPOTooShort', message, remedy }];
}

/** Adds 10% and rounds up to whole seconds, so that the recommended value also holds on a slower day. */
const roundedUp = (duration: Millis): Millis => seconds(Math.ceil(toSeconds(duration) * 1.1));
