/** A planned move goes back when anything fails, or it is cancelled, before a name has moved; from then on only forward. Pure. */
import type { StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import { type Instant, toRfc3339 } from '../time.ts';
import { isCancelled, isOpen, isWaived, type Request } from './control.ts';
import { pendingStep, STEP_KINDS, type StepKind } from './step-kinds.ts';

type Steps = readonly StepStatus[];

const has = (steps: Steps, kind: StepKind): boolean => steps.some((step) => step.kind === kind);

/** Whether it may have had an effect. */
export const hasBegun = (steps: Steps, kind: StepKind): boolean =>
  steps.some((step) => step.kind === kind && step.startedAt !== undefined);

/** Of one that was left out after it had begun, nobody looks any more whether it has. */
const mayHaveMoved = (name: StepStatus): boolean =>
  name.phase === 'Succeeded' ||
  name.appliedAt !== undefined ||
  (isWaived(name) && name.startedAt !== undefined);

/** Whether users are sent to the target: by a name, or without names because all is ready there. */
export function isCommitted(steps: Steps): boolean {
  if (steps.some((step) => step.kind === 'DNS' && mayHaveMoved(step))) return true;
  const needed = steps.filter(
    ({ kind, aside }) => kind === 'Open' || kind === 'DNS' || (kind === 'Restore' && !aside),
  );
  return needed.every((step) => step.phase === 'Succeeded' || isWaived(step));
}

/** A name whose step runs may have moved without the journal knowing. */
const mayGoBack = (steps: Steps): boolean =>
  !isCommitted(steps) && !steps.some(({ kind, phase }) => kind === 'DNS' && phase === 'Running');

/** What of a request still counts: nothing may leave both regions closed. */
export function heeded(steps: Steps, request: Request): Request {
  if (!has(steps, 'Close')) return request;
  if (has(steps, 'Reopen'))
    return { skip: (request.skip ?? []).filter(({ step }) => step === STEP_KINDS.Withdraw.id) };
  return request.cancelled === true && !mayGoBack(steps)
    ? { ...request, cancelled: false, paused: false }
    : request;
}

/** The journal with its way back, when that is due. */
export function withRollback(steps: Steps, now: Instant): Steps {
  const isGivenUp = steps.some((step) => step.phase === 'Failed' || isCancelled(step));
  if (!isGivenUp || !has(steps, 'Close') || has(steps, 'Reopen') || !mayGoBack(steps)) return steps;
  const given = { phase: 'Skipped', finishedAt: toRfc3339(now), message: 'the move is given up' } as const;
  return [
    ...steps.map((step) => (isOpen(step) ? { ...step, ...given } : step)),
    ...(hasBegun(steps, 'Open') ? [pendingStep('Withdraw')] : []),
    ...(hasBegun(steps, 'Close') ? [pendingStep('Reopen')] : []),
  ];
}

/** Where the application is after a planned move that was given up. */
export function describeRollback(steps: Steps, source: string): string {
  if (!has(steps, 'Reopen')) return `nothing was closed, and the application runs on in ${source}`;
  return steps.some(({ kind, phase }) => kind === 'Reopen' && phase === 'Succeeded')
    ? `went back: ${source} is open again with all its data, and no name has moved`
    : `could NOT go back yet: ${source} may still be closed, see the condition Fenced of the DRScenario`;
}
