/** The kinds of execution that move an application to its other region. */
import type { DRExecutionSpec } from '../../api/v1alpha1/dr-execution.ts';

type Kind = DRExecutionSpec['kind'];

export const MOVES: readonly Kind[] = ['Failover', 'Switchover', 'Failback'];

export const moves = (kind: Kind): boolean => MOVES.includes(kind);

/** A planned move loses no data, because the source is fenced before a final capture. */
export const isPlannedMove = (kind: Kind): boolean => kind === 'Switchover' || kind === 'Failback';
