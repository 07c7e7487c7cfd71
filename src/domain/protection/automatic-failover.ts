/**
 * Decides whether a failed source region starts an automatic failover and, if not, which safety rule blocks it. These
 * are the admission rules of every execution; checking them before creating one lets the failover start as soon as
 * they pass. One outage starts one execution, because its name is derived from the time of the verdict. If it fails,
 * it is resumed only after the recovery region has changed its state. The execution itself waits for anything that blocks it later (see execution/admit.ts).
 */

import type { DRExecutionSpec, DRExecutionStatus } from '../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { accessProblem } from '../access/spec.ts';
import { findCondition } from '../conditions.ts';
import { admit, type RegionFacts, type ScenarioFacts } from '../execution/admit.ts';
import type { PointFacts } from '../execution/choose-point.ts';
import { tooSoonAfter } from '../execution/failover-cooldown.ts';
import { canTakeOver } from '../health/takeover.ts';
import { describeLagging } from '../replicators/lag.ts';
import type { Instant } from '../time.ts';
import { elapsed, formatDuration, fromRfc3339, instant } from '../time.ts';
import { allowedDataLoss } from './allowed-data-loss.ts';
import { emptyVolumes } from './data-at-risk.ts';
import { currentAsOf } from './point-age.ts';
import { isVerifiedFor } from './point-data.ts';
import { newestFirst } from './point-order.ts';
import { describeUnconfirmedDeletion } from './unconfirmed-deletion.ts';

export interface FailoverFacts {
  readonly scenarioName: string;
  readonly spec: DRScenarioSpec;
  /** Undefined while it is not known. */
  readonly activeRegion: string | undefined;
  /** Why the application may already be serving in the recovery region, which a failover would disrupt. */
  readonly undecided?: string | undefined;
  /** Whether an administrator chose the active region after the last execution. */
  readonly isChosenManually?: boolean;
  /** When the last move to the source region began. Absent if the application has always run there. */
  readonly arrivedAt?: Instant | undefined;
  readonly source: RegionFacts;
  readonly recovery: RegionFacts;
  readonly points: readonly PointFacts[];
  /** PVCs that would unintentionally be restored empty. */
  readonly atRisk?: readonly string[];
  readonly replicators?: ScenarioFacts['replicators'];
  /** Describes a mass deletion in the source that has not been confirmed. */
  readonly vanished?: string | undefined;
  readonly moved?: ScenarioFacts['moved'];
  readonly rights?: ScenarioFacts['rights'];
  readonly unfinished?: ScenarioFacts['unfinished'];
  /** Names of the scenario's executions that have not ended. */
  readonly running: readonly string[];
  /** All its executions, by name. */
  readonly existing: ReadonlyMap<
    string,
    Pick<DRExecutionStatus, 'phase' | 'message' | 'startedAt' | 'conditions'>
  >;
  readonly now: Instant;
}

export type FailoverDecision =
  | { readonly kind: 'manual' }
  | { readonly kind: 'armed' }
  /** Automatic failover is currently blocked, or would be if the region failed. */
  | { readonly kind: 'withheld'; readonly message: string }
  | {
      readonly kind: 'started';
      readonly name: string;
      readonly phase: NonNullable<DRExecutionStatus['phase']>;
      readonly message: string | undefined;
    }
  | {
      readonly kind: 'start';
      readonly name: string;
      readonly spec: DRExecutionSpec;
      /** The name of the failed execution that this one continues. */
      readonly resumes?: string;
    }
  | { readonly kind: 'denied'; readonly rule: string; readonly message: string };

export function decideFailover(facts: FailoverFacts): FailoverDecision {
  const { spec, source } = facts;
  if (spec.failover.mode === 'Manual') return { kind: 'manual' };
  if (spec.suspend)
    return { kind: 'withheld', message: 'spec.suspend is true, so no failover starts automatically' };
  const resumption = resumptionOf(facts);
  if (resumption !== undefined) return admitFailover(facts, resumption);
  if (facts.undecided !== undefined) return { kind: 'withheld', message: facts.undecided };
  if (facts.activeRegion !== spec.source.region) {
    const message = `nothing is replicated from ${facts.activeRegion ?? 'the region that DNS points to'}, so the application could not be recovered if it failed`;
    return { kind: 'withheld', message };
  }
  if (source.verdict !== 'Failed' || source.since === undefined) {
    const why = obstaclesInAdvance(facts);
    return why.length === 0 ? { kind: 'armed' } : { kind: 'withheld', message: why.join('; ') };
  }
  // The probes of a fenced region keep failing for some time after the application has returned.
  if (facts.arrivedAt !== undefined && source.since < facts.arrivedAt)
    return {
      kind: 'withheld',
      message: `${spec.source.region} was marked Failed before the application was moved there`,
    };
  const name = attemptsOf(facts, source.since).at(-1) ?? executionName(facts.scenarioName, source.since);
  const existing = facts.existing.get(name);
  return existing === undefined
    ? admitFailover(facts, { name })
    : { kind: 'started', name, phase: existing.phase ?? 'Pending', message: existing.message };
}

/** Lists what would block a failover if the source failed now. The messages do not change while their cause lasts. */
function obstaclesInAdvance(facts: FailoverFacts): readonly string[] {
  const { spec, source, recovery, rights } = facts;
  return [
    source.withheld,
    rights && accessProblem(spec, { ...rights, source: source.access, recovery: recovery.access }),
    canTakeOver(recovery) ? undefined : `the recovery region ${spec.recovery.region} is ${recovery.verdict}`,
    pointObstacle(facts),
    facts.vanished && describeUnconfirmedDeletion(facts.vanished),
    tooSoonAfter(facts.moved, spec, facts.now),
    emptyVolumes(facts.atRisk, spec),
  ].filter((text) => text !== undefined);
}

function pointObstacle({ spec, points, source, replicators, now }: FailoverFacts): string | undefined {
  const [newest] = newestFirst(points.filter((point) => isVerifiedFor(point, spec.recovery.region)));
  if (newest === undefined) return 'there is no verified recovery point';
  // An unreachable region may be about to be marked Failed, and the loss then counts only until it stopped serving.
  const until = source.verdict === 'Unreachable' ? (source.since ?? now) : now;
  const allowed = allowedDataLoss(spec);
  return elapsed(currentAsOf(newest) ?? instant(0), until) > allowed
    ? `the newest recovery point is older than the ${formatDuration(allowed)} that failover.maxDataLoss allows`
    : describeLagging(replicators, allowed, until, now);
}

/** A failover that fails this often has a cause other than its recovery region. */
const MAX_ATTEMPTS = 5;

/** @param attempt starts at 1 */
function attemptName(scenarioName: string, failedAt: Instant, attempt: number): string {
  const first = executionName(scenarioName, failedAt);
  return attempt === 1 ? first : `${first}-${attempt}`;
}

/** Returns the names of the executions that this outage has started, oldest first. */
function attemptsOf({ scenarioName, existing }: FailoverFacts, failedAt: Instant): readonly string[] {
  const names = Array.from({ length: MAX_ATTEMPTS }, (_, index) =>
    attemptName(scenarioName, failedAt, index + 1),
  );
  return names.slice(0, names.findLastIndex((name) => existing.has(name)) + 1);
}

interface Start {
  readonly name: string;
  readonly resumes?: string;
}

/** Resumes a failed failover if its target was unavailable during it and is available now. */
function resumptionOf(facts: FailoverFacts): Start | undefined {
  const { source, recovery, scenarioName, moved } = facts;
  if (source.verdict !== 'Failed' || source.since === undefined || !canTakeOver(recovery)) return undefined;
  const attempts = attemptsOf(facts, source.since);
  const last = attempts.at(-1);
  // A later manual execution, or a cancellation, means that an administrator has taken over.
  if (last === undefined || last !== moved?.name || attempts.length >= MAX_ATTEMPTS) return undefined;
  const { conditions, startedAt = '' } = facts.existing.get(last) ?? {};
  const hasReturned = (recovery.since ?? 0) > (fromRfc3339(startedAt) ?? Number.POSITIVE_INFINITY);
  return hasReturned &&
    findCondition(conditions, 'Complete')?.reason === 'StepsFailed' &&
    facts.isChosenManually !== true
    ? { name: attemptName(scenarioName, source.since, attempts.length + 1), resumes: last }
    : undefined;
}

function admitFailover(facts: FailoverFacts, start: Start): FailoverDecision {
  const { spec, source } = facts;
  const execution: DRExecutionSpec = {
    scenario: facts.scenarioName,
    kind: 'Failover',
    recoveryPoint: 'latest',
    ...(spec.failover.mode === 'AutomaticWithApproval' ? { approval: 'Required' as const } : {}),
    reason: `region ${spec.source.region} was marked Failed: ${source.message}`.slice(0, 1024),
  };
  const admission = admit({
    spec: execution,
    automatic: true,
    resumes: start.resumes,
    scenario: {
      acceptedSpec: spec,
      activeRegion: facts.activeRegion,
      points: facts.points,
      atRisk: facts.atRisk ?? [],
      replicators: facts.replicators,
      vanished: facts.vanished,
      moved: facts.moved,
      unfinished: facts.unfinished,
      rights: facts.rights,
    },
    running: facts.running,
    source,
    recovery: facts.recovery,
    now: facts.now,
  });
  return admission.kind === 'admitted'
    ? { kind: 'start', ...start, spec: execution }
    : { kind: 'denied', rule: admission.rule, message: admission.message };
}

/** `<scenario>-failover-<second of the verdict in base 36>`. */
export function executionName(scenario: string, failedAt: Instant): string {
  return `${scenario}-failover-${Math.floor(failedAt / 1000).toString(36)}`;
}
