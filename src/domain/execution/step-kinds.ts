/**
 * What kinds of steps an execution has, one row each: how they are told apart,
 * what must come first, how long they may take and how people read of them. What
 * each does is in the row of the same name in controllers/dr-execution/steps. Pure.
 */
import type { StepStatus } from '../../api/v1alpha1/dr-execution.ts';

export type StepKind = StepStatus['kind'];

interface StepFacts {
  /** What ids begin with; the rest says what the step is about. One without a slash is the whole id. */
  readonly id: string;
  /** For people, before what it is about. */
  readonly doing: string;
  /** Which of the limits of an execution is its, and the field of the scenario that sets it. */
  readonly limit: 'step' | 'dns' | 'check';
  readonly limitField: string;
  /** Which of `candidates` must have succeeded before it. */
  readonly needs: (step: StepStatus, candidates: readonly StepStatus[]) => readonly StepStatus[];
  /** Whether it comes after what it needs, however that has ended. Default: it is skipped when some of it failed. */
  readonly isInevitable?: true;
}

/** Nothing starts behind a gate that is closed. */
const named: StepFacts['needs'] = ({ needs }, candidates) => {
  const names = new Set(needs);
  return candidates.filter(({ id, kind }) => names.has(id) || kind === 'Open');
};

const after =
  (...kinds: readonly StepKind[]): StepFacts['needs'] =>
  (_, candidates) =>
    candidates.filter(({ kind }) => kinds.includes(kind));

/** Of a step that prepares or restores. */
const OF_UNIT = { limit: 'step', limitField: 'failover.stepTimeout' } as const;

export const STEP_KINDS: Readonly<Record<StepKind, StepFacts>> = {
  Prepare: { ...OF_UNIT, id: 'prepare', doing: 'preparing', needs: () => [] },
  Close: { ...OF_UNIT, id: 'close', doing: 'closing the region that is left', needs: after('Prepare') },
  Capture: { ...OF_UNIT, id: 'capture', doing: 'making the last copy', needs: after('Close') },
  Clear: { ...OF_UNIT, id: 'clear', doing: 'making way', needs: after('Prepare', 'Capture') },
  Open: {
    ...OF_UNIT,
    id: 'open',
    doing: 'opening the region that takes over',
    needs: after('Capture', 'Clear'),
  },
  Withdraw: { ...OF_UNIT, id: 'withdraw', doing: 'going back: closing the other region', needs: () => [] },
  Reopen: { ...OF_UNIT, id: 'reopen', doing: 'going back: opening', needs: after('Withdraw') },
  Restore: { ...OF_UNIT, id: 'restore/', doing: 'restoring', needs: named },
  DNS: {
    id: 'dns/',
    doing: 'switching',
    limit: 'dns',
    limitField: 'dns.timeout',
    // Where it is not known what the name leads to, it waits for all that goes on running.
    needs: (step, candidates) =>
      step.needs === undefined
        ? candidates.filter(
            ({ kind, aside }) => kind === 'Prepare' || kind === 'Open' || (kind === 'Restore' && !aside),
          )
        : named(step, candidates),
  },
  Check: {
    id: 'check/',
    doing: 'checking whether',
    limit: 'check',
    limitField: 'verification.checks',
    needs: after('Prepare', 'Restore'),
  },
  Cleanup: {
    ...OF_UNIT,
    id: 'cleanup',
    doing: 'removing the test',
    needs: (_, candidates) => candidates.filter(({ kind }) => kind !== 'Cleanup' && kind !== 'Report'),
    isInevitable: true,
  },
  Report: {
    ...OF_UNIT,
    id: 'report',
    doing: 'reporting',
    needs: ({ id }, candidates) => candidates.filter((other) => other.id !== id),
  },
};

/** Of a kind that an execution has once. */
export const pendingStep = (kind: StepKind): StepStatus => ({
  id: STEP_KINDS[kind].id,
  kind,
  phase: 'Pending',
});

export const PREPARE = STEP_KINDS.Prepare.id;
export const CLEANUP = STEP_KINDS.Cleanup.id;
export const REPORT = STEP_KINDS.Report.id;
export const restoreStepId = (unit: string): string => `${STEP_KINDS.Restore.id}${unit}`;
export const dnsStepId = (hostname: string): string => `${STEP_KINDS.DNS.id}${hostname}`;

export const checkStepId = (name: string): string => `${STEP_KINDS.Check.id}${name}`;

/** The unit id of a restore step, the hostname of a DNS step, the name of a check; the id itself for the others. */
export function subjectOf({ id, kind }: Pick<StepStatus, 'id' | 'kind'>): string {
  const { id: prefix } = STEP_KINDS[kind];
  return prefix.endsWith('/') ? id.slice(prefix.length) : id;
}

/** `restoring Deployment.apps/shop/web`. */
export function describeStep(step: Pick<StepStatus, 'id' | 'kind'>): string {
  const { id, doing } = STEP_KINDS[step.kind];
  return id.endsWith('/') ? `${doing} ${subjectOf(step)}` : doing;
}
