/** What the parts of the recovery point dialog can do with their point. */
import type { InspectRequest } from '../../../src/api/v1alpha1/dr-execution-control.ts';
import type { NewExecution } from '../../live/world.ts';

export interface PointActions {
  /** Why the user cannot start an execution now. Reading from a point is one too. */
  readonly notNow: string | undefined;
  /** @throws RefusedError */
  readonly inspect: (request: Partial<InspectRequest>) => Promise<Blob>;
  /** Starts an execution that overwrites nothing. */
  readonly start: (request: Omit<NewExecution, 'scenario'>) => void;
  /** Starts a Restore once the user has confirmed it. */
  readonly confirm: (request: Omit<NewExecution, 'scenario' | 'kind'>) => void;
}
