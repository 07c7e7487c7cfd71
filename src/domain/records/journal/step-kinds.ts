/**
 * Defines each kind of step: its ID, dependencies, timeout and description. The implementations are in
 * controllers/dr-execution/steps. Pure.
 */
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';

export type StepKind = StepStatus['kind'];

export type Steps = readonly StepStatus[];

interface StepFacts {
  /** The step ID or, if it ends with a slash, the prefix that precedes the step's subject. */
  readonly id: string;
  /** The activity shown in messages, before the subject. */
  readonly doing: string;
  /** The timeout that applies. Default: that of a step. */
  readonly limit?: 'dns' | 'check';
  /** Returns those `candidates` that must succeed before the step starts. */
  readonly needs: (step: StepStatus, candidates: readonly StepStatus[]) => readonly StepStatus[];
  /** Whether the step runs even if a dependency failed. Default: it is skipped. */
  readonly isInevitable?: true;
}

const BEFORE_RESTORE: readonly StepKind[] = ['Suspend', 'Close', 'Capture', 'SelfFence', 'Open'];

/** Returns the listed dependencies and the steps that make both regions ready for a restore. */
const listedNeeds: StepFacts['needs'] = ({ needs }, candidates) => {
  const names = new Set(needs);
  return candidates.filter(({ id, kind }) => names.has(id) || BEFORE_RESTORE.includes(kind));
};

const after =
  (...kinds: readonly StepKind[]): StepFacts['needs'] =>
  (_, candidates) =>
    candidates.filter(({ kind }) => kinds.includes(kind));

/** Returns the steps that restore the application and those of the `other` kinds, except the units that are aside. */
function restoreSteps(candidates: Steps, ...other: readonly StepKind[]): Steps {
  const kinds: readonly StepKind[] = ['Prepare', ...BEFORE_RESTORE, 'Promote', 'Restore', ...other];
  return candidates.filter(({ kind, aside }) => kinds.includes(kind) && !aside);
}

export const STEP_KINDS: Readonly<Record<StepKind, StepFacts>> = {
  Prepare: { id: 'prepare', doing: 'preparing', needs: () => [] },
  Suspend: { id: 'suspend', doing: 'suspending deployers', needs: after('Prepare') },
  Close: {
    id: 'close',
    doing: 'fencing the source region',
    needs: after('Prepare', 'Suspend', 'PrepareDemotion'),
  },
  PrepareDemotion: { id: 'prepare-demotion/', doing: 'preparing the demotion of', needs: after('Prepare') },
  Demote: { id: 'demote/', doing: 'demoting', needs: after('Close') },
  StartPromotion: {
    id: 'start-promotion/',
    doing: 'starting the promotion of',
    needs: after('Prepare', 'Suspend', 'Close', 'Capture', 'SelfFence'),
  },
  Promote: { id: 'promote/', doing: 'promoting', needs: listedNeeds },
  Clone: { id: 'clone/', doing: 'testing the replica of', needs: after('Prepare') },
  Revert: { id: 'revert/', doing: 'rolling back the promotion of', needs: after('Withdraw') },
  Capture: { id: 'capture', doing: 'taking the final capture', needs: after('Close') },
  Clear: {
    id: 'clear',
    doing: 'clearing leftover objects',
    needs: after('Prepare', 'Suspend', 'Close', 'Capture'),
  },
  SelfFence: {
    id: 'self-fence',
    doing: 'waiting for the source region to fence itself',
    // No rollback can lift this fence, so whatever else can fail comes first.
    needs: after('Prepare', 'Suspend', 'Close', 'Capture', 'Clear'),
  },
  Open: {
    id: 'open',
    doing: 'unfencing the target region',
    needs: after('Suspend', 'Close', 'Capture', 'Clear', 'SelfFence'),
  },
  Withdraw: { id: 'withdraw', doing: 'rolling back: fencing the target region', needs: () => [] },
  Reopen: {
    id: 'reopen',
    doing: 'rolling back: unfencing the source region',
    // A replicator that cannot be reverted must not keep the rest of the application down.
    needs: (_, candidates) =>
      candidates.filter(
        ({ kind, phase }) =>
          kind === 'Withdraw' || (kind === 'Revert' && (phase === 'Pending' || phase === 'Running')),
      ),
  },
  Scenario: { id: 'scenario/', doing: 'scenario', needs: listedNeeds },
  Fill: { id: 'fill/', doing: 'preparing a volume for', needs: after('Prepare') },
  PutBack: { id: 'put-back/', doing: 'putting files back into', needs: after('Prepare') },
  Stop: { id: 'stop', doing: 'stopping the Pods', needs: after('Fill') },
  Swap: { id: 'swap', doing: 'swapping the volumes', needs: after('Stop') },
  Start: {
    id: 'start',
    doing: 'starting the Pods',
    needs: after('Prepare', 'Fill', 'Stop', 'Swap'),
    isInevitable: true,
  },
  Restore: { id: 'restore/', doing: 'restoring', needs: listedNeeds },
  Verify: {
    id: 'verify',
    doing: 'comparing the application with the source',
    needs: (_, candidates) => restoreSteps(candidates, 'Clone', 'Swap', 'Start'),
  },
  VerifyData: { id: 'verify-data', doing: 'checking the databases', needs: listedNeeds },
  Recapture: {
    id: 'recapture',
    doing: 'capturing the restored state',
    needs: after('Prepare', 'Restore', 'PutBack', 'Swap', 'Start', 'Verify'),
  },
  DNS: {
    id: 'dns/',
    doing: 'switching',
    limit: 'dns',
    // A record with an unknown backend, as in every planned move, waits for all long-running units and checks.
    needs: (step, candidates) =>
      step.needs === undefined ? restoreSteps(candidates, 'Verify', 'Check') : listedNeeds(step, candidates),
  },
  Check: {
    id: 'check/',
    doing: 'checking whether',
    limit: 'check',
    needs: after('Prepare', 'Open', 'Promote', 'Clone', 'Restore', 'Verify'),
  },
  Cleanup: {
    id: 'cleanup',
    doing: 'cleaning up the DR test',
    needs: (_, candidates) => candidates.filter(({ kind }) => kind !== 'Cleanup' && kind !== 'Report'),
    isInevitable: true,
  },
  Resume: {
    id: 'resume',
    doing: 'resuming deployers',
    needs: (_, candidates) => candidates.filter(({ kind }) => kind !== 'Resume' && kind !== 'Report'),
    isInevitable: true,
  },
  Report: {
    id: 'report',
    doing: 'reporting',
    needs: ({ id }, candidates) => candidates.filter((other) => other.id !== id),
  },
};

/** @param subject for a kind that occurs more than once per execution */
export const pendingStep = (kind: StepKind, subject = ''): StepStatus => ({
  id: `${STEP_KINDS[kind].id}${subject}`,
  kind,
  phase: 'Pending',
});

export const PREPARE = STEP_KINDS.Prepare.id;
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
