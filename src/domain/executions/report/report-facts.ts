/** The inputs of an execution's report. */
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { NetworkFigure } from '../../../api/v1alpha1/dr-execution-report.ts';
import type { VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import type { Instant } from '../../base/time.ts';
import type { PvcDataState } from '../../data/volumes/pvc-data-state.ts';
import type { PointManifest } from '../../objects/point-format/point.ts';
import type { MoveSide } from '../../records/journal/passed-fences.ts';
import type { ExecutionPlan } from '../../records/journal/plan-kind.ts';
import type { RegionFacts } from '../health/region-facts.ts';

export interface ReportFacts {
  readonly plan: ExecutionPlan;
  /** Undefined when the point could not be read again. */
  readonly manifest: PointManifest | undefined;
  readonly steps: readonly StepStatus[];
  readonly startedAt: Instant;
  readonly now: Instant;
  /** The data verification result of each PVC, by refKey. */
  readonly claims?: ReadonlyMap<string, PvcDataState>;
  /** Additional warnings about the restored objects, one sentence each. */
  readonly dataNotes?: readonly string[];
  /** Additional facts that need no action, one sentence each. */
  readonly notes?: readonly string[];
  /** The state of the source at the end. Default: its state when the plan was made. */
  readonly source?: RegionFacts | undefined;
  /** The scenario's volume settings. Deliberately excluded PVCs do not count as lost. */
  readonly volumes?: VolumesSpec | undefined;
  /** The regions of a move in which Pods ran although they were fenced. */
  readonly passedFences?: readonly MoveSide[];
  /** A database may have discarded acknowledged writes, so no recovery point bounds the loss. */
  readonly mayLackWrites?: boolean | undefined;
  /** The source stays in production. */
  readonly isRehearsal?: boolean | undefined;
  readonly network?: readonly NetworkFigure[];
}
