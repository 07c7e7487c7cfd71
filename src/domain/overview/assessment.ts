/** The result of assessing a scenario, and helpers for the rules that produce it. Pure. */
import type { Condition } from '../../api/v1alpha1/common.ts';
import type { DRScenarioReason } from '../../api/v1alpha1/reasons/dr-scenario.ts';
import { findCondition } from '../conditions.ts';
import type { ScenarioFacts } from './facts.ts';

/** Most urgent first. `Act`: the user must act now. `Broken`: a recovery would miss its objectives. */
export const URGENCIES = ['Act', 'Broken', 'Busy', 'Moved', 'Look', 'Fine'] as const;
export type Urgency = (typeof URGENCIES)[number];

export interface Assessment {
  readonly urgency: Urgency;
  /** A short label. The same cause always gives the same label. */
  readonly state: string;
  /** The released value of `state` in `status -o json`, where it differs from the label. Never change one. */
  readonly jsonState?: string;
  readonly why?: string;
  /** The next action for the user. */
  readonly next?: string;
  /** The kind of DRExecution that performs the next action, if any. */
  readonly remedy?: 'Failover' | 'Test';
  /** The name of the DRExecution that the assessment refers to. */
  readonly execution?: string;
}

export type Rule = (facts: ScenarioFacts) => Assessment | undefined;

export const conditionOf = ({ scenario }: ScenarioFacts, type: string): Condition | undefined =>
  findCondition(scenario.status.conditions ?? [], type);

export const hasReason = (
  condition: Condition | undefined,
  ...reasons: readonly DRScenarioReason[]
): boolean => reasons.some((reason) => reason === condition?.reason);
