/** The kinds of execution that bring an application to its other region. */
import type { DRExecutionSpec } from '../../api/v1alpha1/dr-execution.ts';

type Kind = DRExecutionSpec['kind'];

export const MOVES: readonly Kind[] = ['Failover', 'Switchover', 'Failback'];

export const moves = (kind: Kind): boolean => MOVES.includes(kind);

/** Without loss: the region that is left is closed first, and copied once more. */
export const isPlannedMove = (kind: Kind): boolean => kind === 'Switchover' || kind === 'Failback';
