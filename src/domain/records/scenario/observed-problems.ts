/** The problems that the operator observes and no condition reports: `status.observedProblems`. Pure. */
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { ObservedReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import { type Instant, toRfc3339 } from '../../base/time.ts';

export interface Observed {
  readonly reason: ObservedReason;
  readonly message: string;
}

type Status = Pick<DRScenarioStatus, 'observedProblems' | 'conditions'>;

export const SOURCE_LOST = ['SourceFailed', 'SourceUnreachable', 'SourceRejects'] as const;

/** These were conditions in 0.5.0, whose metrics keep their names. */
const FORMER_CONDITIONS = new Map<string, readonly ObservedReason[]>([
  ['Encrypted', ['RecoveryKeyMissing', 'VeleroBackupsUnencrypted']],
  ['StoreReachable', ['StoreUnreachable']],
  ['DatabasesHealthy', ['HealthCheckFailed']],
  ['VolumeDataPruned', ['PruneFailed']],
  ['RetentionValid', ['MaxAgeTooShort']],
  ['OperatorIndependent', ['OperatorInSourceRegion', 'OperatorInRecoveryRegion']],
]);

export const observedAsConditions = (status: DRScenarioStatus) =>
  [...FORMER_CONDITIONS].flatMap(([type, reasons]) => {
    if (observedProblem(status, ...reasons) !== undefined) return { type, status: 'False' };
    return type === 'Encrypted' && status.recoveryKey?.encrypts === true ? { type, status: 'True' } : [];
  });

export const isFormerCondition = ({ type }: { readonly type: string }): boolean =>
  FORMER_CONDITIONS.has(type);

export function observedProblem(
  { observedProblems = [], conditions = [] }: Status,
  ...reasons: readonly ObservedReason[]
): (Observed & { readonly since: string }) | undefined {
  const former = conditions
    .filter(isFormerCondition)
    .map((one) => ({ ...one, since: one.lastTransitionTime }));
  return [...observedProblems, ...former].flatMap(({ reason: found, message, since }) =>
    reasons.filter((reason) => reason === found).map((reason) => ({ reason, message, since })),
  )[0];
}

/** A problem keeps its time, and an outage also when its reason changes. */
export function withTimes(
  problems: readonly (Observed | undefined)[],
  before: Status,
  now: Instant,
): DRScenarioStatus['observedProblems'] {
  const dated = problems
    .filter((one) => one !== undefined)
    .map(({ reason, message }) => {
      const same = SOURCE_LOST.some((lost) => lost === reason) ? SOURCE_LOST : [reason];
      return { reason, message, since: observedProblem(before, ...same)?.since ?? toRfc3339(now) };
    });
  return dated.length === 0 ? undefined : dated;
}
