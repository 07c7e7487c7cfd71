/** What a preflight check is given on each occasion. */
import type { KubeObject } from '../../api/object.ts';
import type { Autoscaling } from '../../api/v1alpha1/region-health.ts';
import type { DeployerCheck } from '../../recovery/gitops/deployer-findings.ts';
import type { DryRunProgress } from '../../replication/apply-outcome.ts';
import type { OpenPoint, TransformedPoint } from '../../replication/engine.ts';
import type { RestoringScenario } from '../../replication/scenario.ts';
import type { RestoreContext } from '../dr-execution/steps/in-region.ts';
import type { FeasibilityRequest } from '../dr-scenario/feasibility/request.ts';
import type { RecoveryCapacity } from './recovery-capacity.ts';

/** The objects that would be written (`point`), and the region that would get them. */
export interface Target extends DeployerCheck {
  readonly scenario: RestoringScenario;
  readonly autoscaling: Autoscaling | undefined;
}

/** The runner reads these once for all checks. */
export interface Gathered extends Target {
  readonly dryRun: DryRunProgress;
  readonly capacity: RecoveryCapacity;
}

/** A point as it would be restored, with the stored point that it was derived from. */
export type OpenedPoint = TransformedPoint & { readonly stored: OpenPoint };

export interface Inputs {
  /** The background check behind the `Feasible` condition. */
  readonly periodic: Gathered & { readonly request: FeasibilityRequest; readonly opened: OpenedPoint };
  /** A Switchover or Failback, before it stops the application. */
  readonly move: Gathered & { readonly context: RestoreContext };
  /** A Restore of objects. `point` has those that it creates, and `reverted` the live ones that it overwrites. */
  readonly restore: Gathered & {
    readonly context: RestoreContext;
    readonly reverted: readonly { readonly key: string; readonly object: KubeObject }[];
  };
  /** A Restore of PVC data, with the PVCs that it replaces and their Pods. It has no dry run. */
  readonly swap: Pick<Target, 'region'> & Readonly<Record<'pvcs' | 'pods', readonly KubeObject[]>>;
}
