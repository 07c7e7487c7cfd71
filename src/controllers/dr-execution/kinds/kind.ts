/**
 * The interface that every kind of execution implements. Its traits are in domain/records/journal/plan-kind.ts and its status
 * messages in messages.ts, because the steps that a kind calls read them.
 */
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { Refusal } from '../../../domain/executions/admission/admit.ts';
import type { PointFacts } from '../../../domain/executions/admission/choose-point.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import type { ExecutionPlan } from '../../../domain/records/journal/plan-kind.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import type { DrTest } from '../../../domain/records/scenario/test-namespace.ts';
import type { OpenPoint } from '../../../replication/engine.ts';
import type { AdmissionWorld } from '../admission/gather-admission.ts';
import type { RestoreContext } from '../steps/in-region.ts';
import type { Pass } from '../steps/step.ts';

export interface ExecutionKind {
  /** Lists the steps in the order of the journal, and completes the plan. Pure. @throws InvalidTransformsError */
  readonly plan: (request: PlanRequest) => Planned | Refusal;
  /** Performs the prepare step, which precedes all others. @throws KubeError, StoreError, PointDamagedError */
  readonly prepare: (context: RestoreContext, signal: AbortSignal) => Promise<Observation>;
  /** Runs after the last step, whatever the outcome. `world` has the final steps. @returns sentences for the report */
  readonly conclude?: (
    pass: Pass,
    signal: AbortSignal,
  ) => Promise<{ readonly warnings: readonly string[]; readonly notes?: readonly string[] }>;
}

export interface PlanRequest {
  readonly world: AdmissionWorld;
  /** The scenario's spec, in the direction of this execution. */
  readonly spec: DRScenarioSpec;
  readonly point: Pick<PointFacts, 'name' | 'digest'>;
  readonly opened: OpenPoint;
  /** The part of the point that the access rules allow. */
  readonly permitted: PointManifest;
  /** The settings that every plan has. */
  readonly frozen: ExecutionPlan;
  /** The settings of the init container in a DR test's Pods. */
  readonly guard: DrTest['guard'];
}

export interface Planned {
  readonly kind: 'planned';
  readonly plan: ExecutionPlan;
  readonly steps: readonly StepStatus[];
  /** The known reasons why DNS records cannot be switched. */
  readonly stuck?: readonly string[];
}
