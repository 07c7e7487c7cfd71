/** The results of reconciling or removing a warm standby. */

export interface Difference {
  readonly object: string;
  readonly message: string;
}

export interface StandbyReport {
  /** Number of objects in the recovery point. */
  readonly objects: number;
  /** Number of standby objects that matched the desired state at the last check. */
  readonly applied: number;
  /** Number of objects held back until a failover, by reason. */
  readonly heldBack: ReadonlyMap<string, number>;
  /** Objects that had drifted and were repaired. Each message lists the fields. */
  readonly repaired: readonly Difference[];
  /** Keys of the removed objects. */
  readonly pruned: readonly string[];
  /** Objects that do not match the desired state, with the reason. */
  readonly differences: readonly Difference[];
  /** Objects with the same names that Antipode does not own. If there are any, nothing was changed. */
  readonly collisions: readonly Difference[];
  /** Keys of objects that an execution has activated. They are left unchanged. */
  readonly inUse: readonly string[];
  /** The kinds that may have standby objects in the cluster, to be scanned next time. */
  readonly kinds: ReadonlySet<string>;
}

/** The result of removing standby objects. */
export interface Removal {
  /** Keys of the removed objects. */
  readonly removed: readonly string[];
  readonly problems: readonly Difference[];
}
