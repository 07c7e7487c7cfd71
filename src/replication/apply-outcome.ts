/** Options for restores and dry runs of a recovery point, and their per-object outcomes. */

import type { KubeObject } from '../api/object.ts';
import type { VolumesSpec } from '../api/v1alpha1/dr-scenario-volumes.ts';
import type { Clock, Instant, Millis, Tick } from '../domain/base/time.ts';
import type { VolumeGuard } from '../domain/data/mover/set-aside.ts';
import type { Finding, MissingDependency } from '../domain/records/scenario/feasibility-finding.ts';

/** Why an object was not applied and how to fix it. The outcome's `message` contains both. */
export interface FailureExplanation {
  readonly cause: string;
  readonly remedy: string;
}

interface NotApplied {
  readonly key: string;
  readonly message: string;
  readonly why?: FailureExplanation;
}

export type ApplyOutcome =
  /** The object is in the target. `note` reports anything that could not be preserved, such as a missing owner. */
  | { readonly kind: 'applied'; readonly object: KubeObject; readonly note?: string }
  /**
   * A controller in the target is expected to create it from the restored objects. It is checked again soon.
   * `isProgressing`: its volume data is still being copied.
   */
  | (NotApplied & { readonly kind: 'awaited'; readonly isProgressing?: boolean })
  /** The object exists in the target and Antipode does not own it, so it is never modified. */
  | (NotApplied & { readonly kind: 'foreign' })
  /**
   * A temporary rejection (quota, terminating namespace, webhook, unreachable) that is worth retrying.
   * `isUnreadable`: a preflight could not even read the target's objects of this kind.
   */
  | (NotApplied & { readonly kind: 'blocked'; readonly isUnreadable?: boolean })
  /** A permanent rejection (invalid, forbidden, kind not served). */
  | (NotApplied & { readonly kind: 'refused' });

export function withNote(outcome: ApplyOutcome, note: string | undefined): ApplyOutcome {
  if (outcome.kind !== 'applied' || note === undefined) return outcome;
  return { ...outcome, note: outcome.note === undefined ? note : `${outcome.note}; ${note}` };
}

/**
 * The progress and findings of a dry run. Pass it back in to resume. It holds only plain values, so discarding it
 * loses nothing but time: the region's cleanup deletes its stand-ins.
 */
export interface DryRunProgress {
  /** Number of objects checked so far. */
  readonly done: number;
  /** Number of objects in the recovery point. */
  readonly total: number;
  /** Number of objects that the target would accept. */
  readonly accepted: number;
  /** Number of objects that could not be checked, by reason. */
  readonly unchecked: ReadonlyMap<string, number>;
  readonly findings: readonly Finding[];
  /** The first reason why the rules of a namespace could not be checked. */
  readonly doubt?: string;
  /** The first denial in a stand-in that the namespace itself may not share. */
  readonly standInDenial?: string | undefined;
  /** Non-blocking differences from the source, one sentence each. */
  readonly notes?: readonly string[];
  /** The choices that a restore would drop, and the Helm records that it would change. */
  readonly changes?: readonly MissingDependency[];
  /** Objects that do not exist in the target yet and would be accepted. */
  readonly added: readonly { readonly key: string; readonly resource: string }[];
  /** The spec of each built-in workload's Pod as the target would admit it, by key. */
  readonly pods?: ReadonlyMap<string, unknown>;
  /** The ResourceQuotas that a restore would create or change. */
  readonly quotas?: readonly KubeObject[];
  /** The stand-in namespaces that are yet to be deleted. */
  readonly standIns?: readonly KubeObject[];
  /** What the stand-ins accepted, for the next dry run. */
  readonly acceptances?: Acceptances;
}

export interface Acceptance {
  readonly at: Tick;
  readonly written: KubeObject | undefined;
}

/** By a hash of the object, its namespace's rules, and the cluster's admission configuration. */
export type Acceptances = ReadonlyMap<string, Acceptance>;

/** Limits the work of one call. */
export interface DryRunBudget {
  readonly clock: Pick<Clock, 'tick' | 'sleep'>;
  /** From an earlier dry run. Without them, every object is sent. */
  readonly earlier?: Acceptances | undefined;
  /** No new object is started after this time. Every call checks at least one batch, so it always makes progress. */
  readonly time: Millis;
}

export interface RestoreOptions {
  /** `spec.replication.conflicts`: how to handle an owned object that differs in immutable fields. */
  readonly conflicts: 'Report' | 'Recreate';
  /** The current `spec.replication.volumes`. Defaults to the settings at capture time. */
  readonly volumes?: VolumesSpec;
  /** Keeps a pre-filled volume from being overwritten while a loss is unconfirmed. */
  readonly guard?: VolumeGuard | undefined;
  /** The application is down, and its source still has all data. */
  readonly isPlannedMove?: boolean;
  /** The UID of the execution, which is recorded on the volumes that it hands over. */
  readonly execution?: string | undefined;
  /** A damaged volume copy may be replaced by an earlier one that is no older than this. Default: by none. */
  readonly oldestData?: Instant | undefined;
  /**
   * Set when restoring into the active region: existing objects are left unchanged, whoever owns them, except for
   * these keys, which are reverted. If unset, all objects that Antipode owns are updated to match the point.
   */
  readonly overwrites?: ReadonlySet<string>;
  /** Namespaces where the application ran before. Leftover objects there are reverted, whoever manages their fields. */
  readonly returnsTo?: readonly string[];
}
