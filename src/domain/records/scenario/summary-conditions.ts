/**
 * Derives the conditions by which kstatus, and so Flux, Helm and `kubectl wait`, judge a resource. `Reconciling` and
 * `Stalled` are present only while they are True, as the Kubernetes API conventions ask. Pure.
 */

import type { Condition } from '../../../api/v1alpha1/common.ts';
import type { DRExecutionStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { DRScenarioReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import {
  type ConditionUpdate,
  conditionUpdate,
  findCondition,
  withConditions,
} from '../../base/conditions.ts';
import { listed } from '../../base/first-few.ts';
import type { Instant } from '../../base/time.ts';
import { inconclusiveReason } from '../journal/ended.ts';

export const isMovePhase = (phase: string | undefined): boolean =>
  phase === 'FailingOver' || phase === 'Moving';

export const isSummaryCondition = ({ type }: Pick<Condition, 'type'>): boolean =>
  type === 'Ready' || type === 'Reconciling' || type === 'Stalled';

/** Whether a `Protected` condition is False only because of the phase, and not because of the recovery point. */
export const followsPhase = ({ reason }: Pick<Condition, 'reason'>): boolean =>
  reason === 'AtRisk' || reason === 'RecoveryInDoubt';

/** @param protection the `Protected` condition */
export const isPointUsable = (
  protection: { readonly status: string; readonly reason: string } | undefined,
): boolean => protection !== undefined && (protection.status === 'True' || followsPhase(protection));

type Cause = Pick<Condition, 'reason' | 'message'>;

const ready = (status: Condition['status'], { reason, message }: Cause): ConditionUpdate =>
  conditionUpdate('Ready', status, reason, message);
const reconciling = (cause: Cause): readonly ConditionUpdate[] => [
  ready('Unknown', cause),
  { ...ready('True', cause), type: 'Reconciling' },
];
const stalled = (cause: Cause): readonly ConditionUpdate[] => [
  ready('False', cause),
  { ...ready('True', cause), type: 'Stalled' },
];

/** Replaces the summary conditions. They come last, and keep their transition time while their status stays. */
export function withSummary(
  conditions: readonly Condition[],
  summary: readonly ConditionUpdate[],
  generation: number,
  now: Instant,
): Condition[] {
  const kept = conditions.filter(({ type }) => summary.some((update) => update.type === type));
  return [
    ...conditions.filter((condition) => !isSummaryCondition(condition)),
    ...withConditions(kept, summary, generation, now),
  ];
}

/** These causes end without a change to the spec, for example when the rest of a Git folder has been applied. */
const WAITING_REASONS: readonly string[] = [
  'RegionNotFound',
  'ClustersNotCompared',
  'KubeconfigSecretNotFound',
];

const rejection = (accepted: Cause): readonly ConditionUpdate[] =>
  WAITING_REASONS.includes(accepted.reason) ? reconciling(accepted) : stalled(accepted);

/** A suspended scenario has no summary: it is as its spec asks, but it protects nothing. */
export function scenarioSummary(
  { phase, conditions, observedGeneration, acceptedGeneration }: DRScenarioStatus,
  risks: readonly { readonly reason: string; readonly why?: string }[],
): readonly ConditionUpdate[] {
  const accepted = findCondition(conditions, 'Accepted');
  if (accepted?.status === 'False') return rejection(accepted);
  const progressing = (message: string) =>
    reconciling({ reason: 'Progressing' satisfies DRScenarioReason, message });
  if (acceptedGeneration !== observedGeneration)
    return progressing('the next capture validates the changed spec');
  if (phase === 'Suspended') return [];
  if (isMovePhase(phase)) return progressing('a DRExecution is moving the application');
  if (phase === 'Protected')
    return [ready('True', { reason: phase, message: 'the application is protected' })];
  const messages = risks.flatMap(({ why }) => why ?? []);
  if (phase === 'BackedUp')
    return [ready('True', { reason: 'BackedUp' satisfies DRScenarioReason, message: listed(messages) })];
  const failing = (...types: readonly string[]) =>
    types.map((type) => findCondition(conditions, type)).find((one) => one?.status === 'False');
  const failure = failing('Replicated');
  if (phase === 'Protecting' || phase === 'Pending') {
    const others = risks.flatMap(({ reason, why = [] }) =>
      reason === 'NoRecoveryPoint' || reason === 'NoStandby' ? [] : why,
    );
    const message = listed([failure?.message ?? 'waiting for the first verified recovery point', ...others]);
    return failure === undefined ? progressing(message) : reconciling({ reason: failure.reason, message });
  }
  const first = failing('Protected', 'VolumeDataProtected', 'SourceIntact');
  // A failed capture is no gap while the RPO holds, but it keeps the fixes for the gaps from taking effect.
  const all = listed(
    [failing('Protected')?.message, ...messages, failure?.message].filter((text) => text !== undefined),
  );
  return [
    ready('False', {
      reason: first?.reason ?? ('AtRisk' satisfies DRScenarioReason),
      message: first === undefined ? `the application is not fully protected: ${all}` : all,
    }),
  ];
}

/** A DR test that is inconclusive has not passed, although its phase is Succeeded. */
export function executionSummary({
  phase,
  conditions,
  message = '',
}: DRExecutionStatus): readonly ConditionUpdate[] {
  const last = findCondition(conditions, 'Complete') ?? findCondition(conditions, 'Admitted');
  if (last === undefined) return [];
  const cause = { reason: last.reason, message };
  if (phase === 'Pending' || phase === 'Running') return reconciling({ ...cause, message: last.message });
  return phase === 'Succeeded' && inconclusiveReason(last.reason) === undefined
    ? [ready('True', cause)]
    : stalled(cause);
}

/** A failed region is not a failed RegionHealth, so it has no `Ready` condition and never blocks a deployment. */
export function regionSummary(conditions: readonly Condition[]): readonly ConditionUpdate[] {
  const accepted = findCondition(conditions, 'Accepted');
  return accepted?.status === 'False' ? rejection(accepted).filter(({ type }) => type !== 'Ready') : [];
}
