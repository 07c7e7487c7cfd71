/**
 * Decides whether a failed source region starts an automatic failover and, if not, which safety rule blocks it. These
 * are the admission rules of every execution; checking them before creating one lets the failover start as soon as
 * they pass. One outage starts at most one execution, because its name is derived from the time of the verdict. The
 * execution itself waits for anything that blocks it later (see execution/admit.ts).
 */
import type { DRExecutionSpec, DRExecutionStatus } from '../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import {
  admit,
  describeUnconfirmedDeletion,
  type RegionFacts,
  type ScenarioFacts,
} from '../execution/admit.ts';
import type { PointFacts } from '../execution/choose-point.ts';
import { tooSoonAfter } from '../execution/failover-cooldown.ts';
import type { Instant } from '../time.ts';
import { emptyVolumes } from './data-at-risk.ts';

export interface FailoverFacts {
  readonly scenarioName: string;
  readonly spec: DRScenarioSpec;
  /** Undefined while it is not known. */
  readonly activeRegion: string | undefined;
  /** Why the application may already be serving in the recovery region, which a failover would disrupt. */
  readonly undecided?: string | undefined;
  /** When the last move to the source region began. Absent if the application has always run there. */
  readonly arrivedAt?: Instant | undefined;
  readonly source: RegionFacts;
  readonly recovery: RegionFacts;
  readonly points: readonly PointFacts[];
  /** PVCs that would unintentionally be restored empty. */
  readonly atRisk?: readonly string[];
  /** Describes a mass deletion in the source that has not been confirmed. */
  readonly vanished?: string | undefined;
  readonly moved?: ScenarioFacts['moved'];
  readonly rights?: ScenarioFacts['rights'];
  /** Names of the scenario's executions that have not ended. */
  readonly running: readonly string[];
  /** All its executions, by name. */
  readonly existing: ReadonlyMap<string, Pick<DRExecutionStatus, 'phase' | 'message'>>;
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
  | { readonly kind: 'start'; readonly name: string; readonly spec: DRExecutionSpec }
  | { readonly kind: 'denied'; readonly rule: string; readonly message: string };

export function decideFailover(facts: FailoverFacts): FailoverDecision {
  const { spec, source } = facts;
  if (spec.failover.mode === 'Manual') return { kind: 'manual' };
  if (spec.suspend)
    return { kind: 'withheld', message: 'spec.suspend is true, so no failover starts automatically' };
  if (facts.undecided !== undefined) return { kind: 'withheld', message: facts.undecided };
  if (
    facts.activeRegion !== spec.source.region ||
    source.verdict !== 'Failed' ||
    source.since === undefined
  ) {
    const vanished = facts.vanished && describeUnconfirmedDeletion(facts.vanished);
    const tooSoon = tooSoonAfter(facts.moved, spec, facts.now);
    const why = [source.withheld, vanished, tooSoon, emptyVolumes(facts.atRisk, spec)].filter(
      (text) => text !== undefined,
    );
    return why.length === 0 ? { kind: 'armed' } : { kind: 'withheld', message: why.join('; ') };
  }
  // The probes of a fenced region keep failing for some time after the application has returned.
  if (facts.arrivedAt !== undefined && source.since < facts.arrivedAt)
    return {
      kind: 'withheld',
      message: `${spec.source.region} was marked Failed before the application was moved there`,
    };
  const name = executionName(facts.scenarioName, source.since);
  const existing = facts.existing.get(name);
  if (existing !== undefined)
    return { kind: 'started', name, phase: existing.phase ?? 'Pending', message: existing.message };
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
    scenario: {
      acceptedSpec: spec,
      activeRegion: facts.activeRegion,
      points: facts.points,
      atRisk: facts.atRisk ?? [],
      vanished: facts.vanished,
      moved: facts.moved,
      rights: facts.rights,
    },
    running: facts.running,
    source,
    recovery: facts.recovery,
    now: facts.now,
  });
  return admission.kind === 'admitted'
    ? { kind: 'start', name, spec: execution }
    : { kind: 'denied', rule: admission.rule, message: admission.message };
}

/** `<scenario>-failover-<second of the verdict in base 36>`. */
export function executionName(scenario: string, failedAt: Instant): string {
  return `${scenario}-failover-${Math.floor(failedAt / 1000).toString(36)}`;
}
