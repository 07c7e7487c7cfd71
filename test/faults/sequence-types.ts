/** The faults and user actions of which a sequence consists. */

export type Role = 'active' | 'standby';

type RegionFaultKind = 'lost' | 'rebuilt' | 'partitioned' | 'unschedulable';

type OtherFaultKind =
  'store full' | 'store gone' | 'operator killed' | 'objective killed' | 'leader frozen' | 'access withdrawn';

export type Fault =
  | { readonly kind: RegionFaultKind; readonly role: Role }
  | { readonly kind: OtherFaultKind; readonly role?: undefined };

export const DATA_FAULTS = [
  'pack damaged',
  'pack missing',
  'prefill altered',
  'prefill emptied',
  'prune delayed',
] as const;

export type DataFault = (typeof DATA_FAULTS)[number];

/** What an administrator does without the operator. */
export type Intervention = 'back up etcd' | 'restore etcd' | 'recover' | 'rotate key' | 'promote replica';

export type Step =
  /** Harms the mover's data. Except after `prefill emptied`, which the next hand-over must notice, it then reads it. */
  | { readonly kind: 'harm'; readonly data: DataFault }
  | { readonly kind: 'intervene'; readonly action: Intervention }
  | { readonly kind: 'begin' | 'end'; readonly fault: Fault }
  /** Corrupts the archive of the newest recovery point. It is never repaired. */
  | { readonly kind: 'damage' }
  /** Lets the current faults last. */
  | { readonly kind: 'hold'; readonly seconds: number }
  | { readonly kind: 'write'; readonly rows: number }
  | { readonly kind: 'edit'; readonly target: 'application' | 'scenario' }
  /** Starts an execution without waiting for it. `move` is a switchover or a failback, whichever applies. */
  | { readonly kind: 'start'; readonly operation: 'move' | 'failover' | 'test' }
  /** Waits for the execution, if there is one and the faults allow it. */
  | { readonly kind: 'await'; readonly state: 'started' | 'finished' }
  /** A checkpoint while the lost region is the only fault: the other region must take over. */
  | { readonly kind: 'recover' }
  /** A checkpoint without faults: the scenario must become protected. */
  | { readonly kind: 'settle' };

export interface Sequence {
  readonly seed: number;
  readonly mode: 'Manual' | 'Automatic';
  readonly volumes: 'SnapshotHandle' | 'Mover' | 'Blocks';
  readonly steps: readonly Step[];
}

export interface Dice {
  chance(probability: number): boolean;
  /** Both bounds are included. */
  between(low: number, high: number): number;
  pick<T>(choices: readonly T[]): T;
}
