/** The result of assessing a scenario, and helpers for the rules that produce it. Pure. */
import type { Condition } from '../../../api/v1alpha1/common.ts';
import type { DRScenarioCondition, DRScenarioReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import type { ScenarioFacts } from '../../records/scenario/facts.ts';

/** Most urgent first. `Act`: the user must act now. `Broken`: a recovery would miss its objectives. */
export const URGENCIES = ['Act', 'Broken', 'Busy', 'Moved', 'Look', 'Fine'] as const;
export type Urgency = (typeof URGENCIES)[number];

export interface Assessment {
  readonly urgency: Urgency;
  /** A short label. The same cause always gives the same label. */
  readonly state: string;
  readonly why?: string;
  /** The next action for the user. */
  readonly next?: string;
  /** The kind of DRExecution that performs the next action, if any. */
  readonly remedy?: 'Failover' | 'Test';
  /** The name of the DRExecution that the assessment refers to. */
  readonly execution?: string;
  /** That execution waits for the approval of its DNS cutover. */
  readonly awaitsDns?: true;
  /** The failed or unreachable region that explains the state. */
  readonly outage?: string;
  /** The row of `problem-table.ts`. Absent if the scenario has no problem. */
  readonly reason?: string;
  /** A code that tells problems with one reason apart, such as the reason of a condition. */
  readonly cause?: string | undefined;
}

/**
 * `Error`: a recovery would fail or miss its objectives. `Warning`: something else is broken. `Notice`: it is intended,
 * or ends without any action. `Info`: progress or advice.
 */
export type Severity = 'Error' | 'Warning' | 'Notice' | 'Info';

export interface Finding extends Assessment {
  /** Default: it follows from the urgency. */
  readonly severity?: Severity;
  /** It is sent to the scenario's receivers. */
  readonly notifies?: boolean;
  /** The conditions that it explains in this case, besides those of its row. */
  readonly explains?: readonly string[];
}

export interface Problem extends Finding {
  readonly reason: string;
  readonly severity: Severity;
  /** The PVCs, as `namespace/name`. Absent if it concerns the whole application. */
  readonly subject?: readonly string[] | undefined;
  /** The condition that reports it, if any. */
  readonly condition?: Condition | undefined;
  /** The phase cannot be Protected. */
  readonly isRisk: boolean;
  /** The types of the conditions, and the kinds of the gaps, that it stands for. */
  readonly explains: readonly string[];
}

export type Rule = (facts: ScenarioFacts) => Finding | undefined;

export const CONFIRMATION_REQUIRED = {
  urgency: 'Act',
  state: 'Confirmation required',
} as const;

/** The manual's words for the conditions and reasons that keep other names, because alerts and runbooks rely on them. */
export const PLAIN_NAMES: Readonly<Record<string, string>> = {
  Closable: 'Fencing permitted',
  OtherRegionClosed: 'the other region is fenced',
  RegionSilent: 'the old region is unreachable',
  RegionClosing: 'fencing is in progress',
  PersonDecides: 'you must choose the active region',
  GateClosed: 'the fence is in the active region',
  NamesElsewhere: 'DNS points to the other region',
  MuchVanished: 'mass deletion',
  ProofFailed: 'the DR test failed',
};

export const describeReason = (reason: string): string =>
  reason in PLAIN_NAMES ? `${PLAIN_NAMES[reason]} (${reason})` : reason;

type ConditionOf<Type> = Omit<Condition, 'type'> & { readonly type: Type };

export const conditionOf = <Type extends DRScenarioCondition>(
  { scenario }: ScenarioFacts,
  type: Type,
): ConditionOf<Type> | undefined =>
  scenario.status.conditions?.find((condition): condition is ConditionOf<Type> => condition.type === type);

/** A reason that this type of condition cannot have does not compile. */
export const hasReason = <Type extends DRScenarioCondition>(
  condition: ConditionOf<Type> | undefined,
  ...reasons: readonly NoInfer<DRScenarioReason<Type>>[]
): boolean => reasons.some((reason) => reason === condition?.reason);
