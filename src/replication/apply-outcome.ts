/** How a point is restored or rehearsed, and what came of it for each object. */
import type { KubeObject } from '../api/object.ts';
import type { VolumesSpec } from '../api/v1alpha1/dr-scenario-volumes.ts';
import type { Finding } from '../domain/feasibility/feasibility-finding.ts';
import type { Clock, Millis } from '../domain/time.ts';

/** Why an object was not applied, and what a person can do; the `message` beside it says both. */
export interface Why {
  readonly cause: string;
  readonly remedy: string;
}

export type ApplyOutcome =
  /** Is in the target as it should be; `note` says what of it could not be kept, e.g. an owner that is not there. */
  | { readonly kind: 'applied'; readonly object: KubeObject; readonly note?: string }
  /** Left to a controller of the target, which makes it out of what was restored; looked for again soon. */
  | {
      readonly kind: 'awaited';
      readonly key: string;
      readonly message: string;
      readonly why?: Why;
      /** Its data is being copied. */
      readonly isProgressing?: boolean;
    }
  /** Exists in the target and is not ours: never touched. */
  | { readonly kind: 'foreign'; readonly key: string; readonly message: string; readonly why?: Why }
  /** The target refuses it for now (quota, terminating namespace, webhook, unreachable): worth trying again. */
  | {
      readonly kind: 'blocked';
      readonly key: string;
      readonly message: string;
      readonly why?: Why;
      /** By a preflight: it could not even be seen what the target has of the kind. Default: it was. */
      readonly isUnseen?: boolean;
    }
  /** The target will never take it as it is (invalid, forbidden, kind not served). */
  | { readonly kind: 'refused'; readonly key: string; readonly message: string; readonly why?: Why };

/**
 * How far a rehearsal is and what it has found: handed back to go on where it
 * stopped. Values only, so that nothing is lost but time when it is dropped.
 */
export interface Rehearsal {
  /** Objects of the point that were looked at. */
  readonly done: number;
  /** Objects of the point in all. */
  readonly total: number;
  /** Objects the target would take. */
  readonly accepted: number;
  /** By why the target could not be asked: how many objects. */
  readonly notRehearsed: ReadonlyMap<string, number>;
  readonly findings: readonly Finding[];
  /** What would be otherwise than in the source and stops nothing, a sentence each. Default: nothing. */
  readonly notes?: readonly string[];
  /** Objects the target does not have yet and would take. */
  readonly added: readonly { readonly key: string; readonly resource: string }[];
}

/** How much one call may do. */
export interface RehearsalBudget {
  readonly clock: Pick<Clock, 'tick'>;
  /** No further object is begun after this; at least some are, so that every call gets on. */
  readonly time: Millis;
}

export interface RestoreOptions {
  /** What to do with an object of ours that cannot be changed into the captured one: spec.replication.conflicts. */
  readonly conflicts: 'Report' | 'Recreate';
  /** What the user says of volumes now: spec.replication.volumes. Default: as when the point was made. */
  readonly volumes?: VolumesSpec;
  /**
   * For where the application runs: what is there stays as it is, whosever it is, and only these keys
   * are changed back. Default: what is ours there is brought to the state of the point.
   */
  readonly overwrites?: ReadonlySet<string>;
  /** Namespaces in which the application has run before: what it left there is made as the point has it, whoever owns its fields. */
  readonly returnsTo?: readonly string[];
}
