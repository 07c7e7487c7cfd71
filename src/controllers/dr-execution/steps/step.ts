/** The interface that every kind of step implements. */

import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { Findings } from '../../../api/v1alpha1/dr-execution-report.ts';
import type { Millis } from '../../../domain/base/time.ts';
import { profilesOf } from '../../../domain/data/databases/profiles.ts';
import { type DataSettings } from '../../../domain/executions/protection/inventory.ts';
import type { ExecutionPlan } from '../../../domain/records/journal/plan-kind.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import type { Cache } from '../cache.ts';
import type { ExecutionDeps } from '../deps.ts';
import type { ActWorld } from '../gather.ts';
import type { PassReader } from '../running/pass-reader.ts';

/** One pass over a running execution. */
export interface Pass {
  readonly world: ActWorld;
  readonly cache: Cache;
  readonly deps: ExecutionDeps;
}

export interface StepContext extends Pass {
  readonly step: StepStatus;
  /** Returns this pass's cached reader for a cluster. */
  readonly readerFor: (target: Cluster) => PassReader;
  /** How long the step has been running. */
  readonly age: Millis;
  /** Adds results for the report to this run's observation, even if the run then fails. */
  readonly record: (findings: Findings) => void;
}

export interface StepActions {
  /** Performs the step. It must be idempotent. */
  readonly act: (context: StepContext, signal: AbortSignal) => Promise<Observation>;
  /** Checks whether an applied step has taken effect. Default: `act`. */
  readonly observe?: (context: StepContext, signal: AbortSignal) => Promise<Observation>;
  /** The observation is computed from the journal, so the journal must not be written while the step runs. */
  readonly replacesJournal?: true;
  /** Names the system that the step waits for, for messages. Default: the recovery region. */
  readonly where?: (plan: ExecutionPlan) => string;
}

export const profilesIn = ({ world }: Pick<StepContext, 'world'>) =>
  profilesOf(world.acceptedSpec.replication.databases);

export const dataSettingsOf = ({ world, cache }: StepContext): DataSettings => ({
  ...world.acceptedSpec.replication,
  known: cache.scenario?.status?.uncopiedData,
});
