/** A finding is one reason why a scenario is currently infeasible: the object, the cause and the remedy. */

import type { FindingReason } from '../../../api/v1alpha1/dr-scenario-feasibility.ts';
import type { PointManifest } from '../../objects/point-format/point.ts';

export interface Finding {
  /** refKey of the object it is about, or the field of the spec, e.g. `spec.objectives.rpo`. */
  readonly object: string;
  readonly reason: FindingReason;
  readonly message: string;
  readonly remedy: string;
  /** Set if the recovery region has a conflicting object that Antipode does not own. */
  readonly isForeign?: true;
  /** Set if the existing object differs in a field that cannot be changed. */
  readonly isImmutable?: true;
  /** Set if the write to an existing object was refused, so that deleting that object may resolve the finding. */
  readonly isUpdate?: true;
  /** Set if a PVC has no volume to bind to, which holds up only the objects that need it. */
  readonly lacksVolume?: true;
  /** Set if the Pods would start despite it, for example without their controller, so the application may work. */
  readonly mayStart?: true | undefined;
  /** Set if a cluster could not be read, so the check is repeated soon. */
  readonly isTemporary?: true;
}

export const describeFinding = ({ object, message, remedy }: Omit<Finding, 'reason'>): string =>
  `${object}: ${message} (${remedy})`;

/** With the other findings, a recovery succeeds but misses an objective. */
export const failsRecovery = ({ reason }: Pick<Finding, 'reason'>): boolean =>
  reason !== 'RTOTooShort' && reason !== 'RPOTooShort';

/** The other findings are estimates, for example of what an autoscaler or a deployer will do. */
export const isCertainFailure = ({ reason }: Pick<Finding, 'reason'>): boolean =>
  reason === 'StoreInSourceRegion' || reason === 'Unplannable' || reason === 'RecoveryRefuses';

/**
 * Something that an application has in the source region but will not have after a recovery, unless an administrator
 * provides it. Unlike a finding, it does not make the scenario infeasible.
 */
export type MissingDependency = NonNullable<PointManifest['lacks']>[number];
