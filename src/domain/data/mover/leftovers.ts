/**
 * Decides what happens to the temporary objects of volume replication when the work that created them has ended
 * without removing them. An object that may hold the only copy of some data is never removed. Pure.
 */
import type { KubeObject } from '../../../api/object.ts';
import { storedScenario } from '../../../api/v1alpha1/stored.ts';
import { type Millis, minutes } from '../../base/time.ts';
import { OWNERSHIP_STATES } from '../../records/scenario/ownership-states.ts';
import { orientedRegions } from '../../records/scenario/reverse-replication.ts';

/** `paused`: the scenario may continue in this region. `gone`: it was deleted, or no longer uses the region this way. */
export type OwnerState = 'working' | 'paused' | 'gone';

/** @param side whether the work belongs in the region that is replicated from, or to */
export function ownerStateOf(
  scenario: KubeObject | undefined,
  region: string,
  side: 'from' | 'to',
): OwnerState {
  if (scenario === undefined || scenario.metadata.deletionTimestamp !== undefined) return 'gone';
  const { spec, status: { acceptedSpec, placement, activeRegion, ownership } = {} } =
    storedScenario(scenario);
  // A capture tries an edit before it is accepted, and a rejected edit changes nothing.
  const using = [spec, acceptedSpec].filter((one) => orientedRegions(one, placement)[side] === region);
  if (using.length === 0) return 'gone';
  if (ownership?.state !== undefined && !OWNERSHIP_STATES[ownership.state].captures) return 'paused';
  const isReplicating = using.some(
    (one) => one?.suspend !== true && activeRegion !== orientedRegions(one, placement).to,
  );
  return isReplicating ? 'working' : 'paused';
}

export interface Temporary {
  /**
   * `run`: a part of one copy, prune or read-back. `input`: anything else that is created again when it is needed.
   * `fill`: the Pod that fills or uploads a staging volume, or an alias that it mounts.
   * `hand-over` and `set-aside`: a PersistentVolume that an execution has begun to move to the application's PVC.
   */
  readonly role: 'run' | 'input' | 'fill' | 'staging-volume' | 'hand-over' | 'set-aside';
  readonly owner: OwnerState | 'executing';
  /** The Pod of its run or fill. `none` includes a Pod that can never start. */
  readonly pod: 'none' | 'starting' | 'running' | 'ended';
}

export type Fate =
  | { readonly kind: 'leave' }
  /** It stays until a user deletes it, so the user is told. */
  | { readonly kind: 'report'; readonly after: Millis }
  | { readonly kind: 'remove'; readonly after: Millis };

/** Live work takes its next step within seconds, also in another shard or in `antipode recover`. */
export const GRACE = minutes(1);
/** `antipode recover` has no scenario in the cluster, and may be waiting for a node or a volume. */
const START_GRACE = minutes(60);

/** `after` is how long the object must have had this fate without interruption. */
export function fateOf({ role, owner, pod }: Temporary): Fate {
  const isRunOver = role === 'run' && (pod === 'none' || pod === 'ended');
  // Only an execution finishes a hand-over, and a scenario whose source is gone never replaces the volume.
  if (role === 'hand-over' && owner !== 'executing') return { kind: 'report', after: GRACE };
  // A scenario collects a result within seconds, unless something such as a damaged repository halts its refreshes.
  if (role === 'fill' && pod === 'ended' && owner === 'working') return { kind: 'remove', after: GRACE };
  if ((owner === 'working' || owner === 'executing') && !isRunOver) return { kind: 'leave' };
  if (role === 'staging-volume' && owner === 'paused') return { kind: 'leave' };
  if (role === 'staging-volume' || role === 'set-aside') return { kind: 'report', after: GRACE };
  // Stopping it would leave the volume with a mixture of two recovery points.
  if (role === 'fill' && pod === 'running') return { kind: 'leave' };
  return { kind: 'remove', after: role === 'fill' && pod === 'starting' ? START_GRACE : GRACE };
}
