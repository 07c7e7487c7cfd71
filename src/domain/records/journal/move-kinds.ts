/** The kinds of execution that move an application to its other region. */
import type { DRExecutionSpec, DRExecutionStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { type StoredExecution } from '../../../api/v1alpha1/stored.ts';

type Kind = DRExecutionSpec['kind'];

export const MOVES: readonly Kind[] = ['Failover', 'Switchover', 'Failback'];

export const moves = (kind: Kind): boolean => MOVES.includes(kind);

/** Whether executions of this kind have a plan and steps. The others change nothing in a region. */
export const hasSteps = (kind: Kind): boolean => kind !== 'Capture' && kind !== 'Inspect';

/** A planned move loses no data, because the source is fenced before a final capture. */
export const isPlannedMove = (kind: Kind): boolean => kind === 'Switchover' || kind === 'Failback';

/**
 * The kinds of running execution that block each kind. A Failover does not wait for a Restore or a Test: both yield
 * to it, and may be stuck on the failed region. A Test blocks only other Tests.
 */
const BLOCKED_BY: Readonly<Record<Kind, readonly Kind[]>> = {
  Capture: [],
  Inspect: [],
  Failover: MOVES,
  Switchover: [...MOVES, 'Restore'],
  Failback: [...MOVES, 'Restore'],
  Restore: [...MOVES, 'Restore'],
  Test: [...MOVES, 'Restore', 'Test'],
};

/** Returns a test for the executions that keep one of this kind from starting. */
export const blocks =
  (kind: Kind) =>
  (other: {
    readonly spec: { readonly kind: Kind };
    readonly status: Pick<DRExecutionStatus, 'phase'>;
  }): boolean =>
    other.status.phase === 'Running' && BLOCKED_BY[kind].includes(other.spec.kind);

/** Whether `control.moveNames` can have an effect. A group passes it on to its members. */
export const takesDnsApproval = ({
  spec,
  status,
}: {
  readonly spec: DRExecutionSpec;
  readonly status: DRExecutionStatus;
}): boolean => status.plan?.namesOnRequest === true || (spec.group !== undefined && moves(spec.kind));

/** Whether only the DNS cutover remains, and it has not been approved. */
export const awaitsCutover = (
  { plan, steps = [] }: NonNullable<StoredExecution['status']>,
  control: { readonly moveNames?: boolean | undefined } | undefined,
): boolean =>
  plan?.namesOnRequest === true &&
  control?.moveNames !== true &&
  steps.every(
    ({ kind, phase }) =>
      kind === 'DNS' ||
      kind === 'Resume' ||
      kind === 'Report' ||
      (phase !== 'Pending' && phase !== 'Running'),
  );
