/**
 * Removes an earlier sync of a PVC that never finished because it failed or its capture was killed. VolSync would
 * otherwise complete it with the old data and report it under the new trigger.
 */

import { objectKey } from '../../../api/object.ts';
import { between, type Clock, type Millis, millis, type Tick } from '../../../domain/base/time.ts';
import { canStartSync } from '../../../domain/data/volumes/volsync.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { getOne, type KindName, listOf, typeOf } from '../../../system/kube/requests.ts';
import { JOBS, PVCS, SECRETS, SERVICE_ACCOUNTS, SERVICES } from '../../../system/kube/resource-types.ts';
import { pollUntil } from '../../../system/runtime/poll.ts';
import { type PointOwner, pointOf, SNAPSHOT } from '../kinds.ts';

const POLL_INTERVAL = millis(500);
/** Kinds that VolSync creates for each end. The next sync uses the same names and would pick up stale objects. */
const OWNED_KINDS: readonly KindName[] = [SNAPSHOT, PVCS, SECRETS, SERVICES, SERVICE_ACCOUNTS, JOBS];

/** A ReplicationSource or a ReplicationDestination. */
export interface End {
  readonly cluster: Cluster;
  readonly kind: KindName;
  readonly key: { readonly namespace: string; readonly name: string };
}

export interface Waiting {
  readonly clock: Pick<Clock, 'tick' | 'sleep'>;
  readonly since: Tick;
  readonly timeout: Millis;
}

/** The two ends of one PVC's sync. */
export type Ends = readonly [origin: End, destination: End];

/**
 * @returns why no new sync can be requested; undefined once both ends are idle, or deleted with all they owned
 * @throws KubeError
 */
export async function clearStaleSync(
  ends: Ends,
  creator: PointOwner,
  { clock, since, timeout }: Waiting,
  signal: AbortSignal,
): Promise<string | undefined> {
  const existing = await Promise.all([readEnd(ends[0], signal), readEnd(ends[1], signal)]);
  if (canStartSync(...existing)) return undefined;
  const foreign = existing.find((object) => object !== undefined && pointOf(object, creator) === undefined);
  if (foreign !== undefined)
    return `${objectKey(foreign)} already copies it for another scenario or store, and only one copy can run at a time`;
  await Promise.all(ends.map((end) => removeEnd(end, signal)));
  const remaining = await pollUntil({ clock, interval: POLL_INTERVAL }, signal, async () => {
    const left = await Promise.all(
      ends.map((end, index) => remainingObjects(end, existing[index]?.metadata.uid, signal)),
    );
    const keys = left.flat();
    return keys.length === 0 || between(since, clock.tick()) >= timeout ? keys : undefined;
  });
  const [first] = remaining;
  return first === undefined
    ? undefined
    : `an unfinished earlier VolSync sync is being deleted, but ${first} still exists`;
}

const readEnd = ({ cluster, kind, key }: End, signal: AbortSignal) => getOne(cluster, kind, key, signal);

async function removeEnd({ cluster, kind, key }: End, signal: AbortSignal): Promise<void> {
  const type = await typeOf(cluster, kind, signal);
  if (type !== undefined) await cluster.remove(type, key, signal);
}

/** Returns the keys of the end and the objects it owns. It does not own recovery point images; see `keepImage`. */
async function remainingObjects(
  syncEnd: End,
  uid: string | undefined,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const end = await readEnd(syncEnd, signal);
  const { cluster, key } = syncEnd;
  const { namespace } = key;
  const candidates = await Promise.all(
    OWNED_KINDS.map((kind) => listOf(cluster, kind, { namespace }, signal)),
  );
  const owned = candidates
    .flat()
    .filter(({ metadata: { ownerReferences = [] } }) => ownerReferences.some((owner) => owner.uid === uid));
  return [...(end === undefined ? [] : [end]), ...owned].map(objectKey);
}
