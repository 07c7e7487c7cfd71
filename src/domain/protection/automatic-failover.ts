/**
 * Whether a failed source region starts a failover by itself, and if not, which
 * safety rule holds it. The rules are those of every execution; asking them
 * before one is created lets the failover start as soon as the obstacle is gone.
 * One failure starts at most one execution: its name is derived from the moment
 * of the verdict, so creating it again is harmless. What comes into its way
 * afterwards it waits for itself (mayPass in admit.ts).
 */
import type { DRExecutionSpec, DRExecutionStatus } from '../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { admit, type RegionFacts, type ScenarioFacts, unanswered } from '../execution/admit.ts';
import type { PointFacts } from '../execution/choose-point.ts';
import { tooSoonAfter } from '../execution/wait-period.ts';
import type { Instant } from '../time.ts';
import { emptyVolumes } from './data-at-risk.ts';

export interface FailoverFacts {
  readonly scenarioName: string;
  readonly spec: DRScenarioSpec;
  /** Undefined while it is not known. */
  readonly activeRegion: string | undefined;
  /** Why the application may serve in the recovery region already, which a failover would close. */
  readonly undecided?: string | undefined;
  /** When a move to the source began. Default: it has always been there. */
  readonly arrivedAt?: Instant | undefined;
  readonly source: RegionFacts;
  readonly recovery: RegionFacts;
  readonly points: readonly PointFacts[];
  /** These claims would come back empty although nobody asked for that. */
  readonly atRisk?: readonly string[];
  /** What of the source has vanished, while nobody has said that it was meant. */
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
  /** No failover starts by itself as things are, or would when something fails. */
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
  if (spec.suspend) return { kind: 'withheld', message: 'spec.suspend is true, so nothing starts by itself' };
  if (facts.undecided !== undefined) return { kind: 'withheld', message: facts.undecided };
  if (
    facts.activeRegion !== spec.source.region ||
    source.verdict !== 'Failed' ||
    source.since === undefined
  ) {
    const vanished = facts.vanished && unanswered(facts.vanished);
    const tooSoon = tooSoonAfter(facts.moved, spec, facts.now);
    const why = [source.withheld, vanished, tooSoon, emptyVolumes(facts.atRisk, spec)].filter(
      (text) => text !== undefined,
    );
    return why.length === 0 ? { kind: 'armed' } : { kind: 'withheld', message: why.join('; ') };
  }
  // Probes of a region that was closed fail until some time after the application is back.
  if (facts.arrivedAt !== undefined && source.since < facts.arrivedAt)
    return {
      kind: 'withheld',
      message: `${spec.source.region} was judged Failed before the application was moved there`,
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
    reason: `region ${spec.source.region} was judged Failed: ${source.message}`.slice(0, 1024),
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
