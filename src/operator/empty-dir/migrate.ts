/**
 * Saves the recovery points that 0.5.0 and earlier kept in an emptyDir. It runs in an init container, and the rolling
 * update keeps the old Pods until it has succeeded. It copies the points, stops the old operator by taking its Lease,
 * and copies the rest. The operator of this Pod has the same identity, so it continues with that Lease.
 */
import { arrayAt, at, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { drScenarioKind } from '../../api/v1alpha1/dr-scenario.ts';
import { recoveryPointKind } from '../../api/v1alpha1/recovery-point.ts';
import { resourceOf } from '../../controllers/resources.ts';
import { type Clock, type Millis, minutes, seconds } from '../../domain/base/time.ts';
import type { RecoveryKey } from '../../domain/objects/point-format/recovery-key.ts';
import { type InstalledStores, isBelow, locateStore } from '../../domain/records/scenario/defaults.ts';
import { checkStoreWritable } from '../../replication/points/write-check.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import type { LeaseLock } from '../../system/kube/controller/lease.ts';
import { listOf } from '../../system/kube/requests.ts';
import { PODS } from '../../system/kube/resource-types.ts';
import { describeError, type Log } from '../../system/runtime/log.ts';
import { pollUntil } from '../../system/runtime/poll.ts';
import { type Store, StoreError } from '../../system/store/store.ts';
import type { Stores } from '../../system/store/stores.ts';
import { type Copy, copyEverything, copyVerifiedPoints, pointsAmong } from './copy-files.ts';
import { neededPoints } from './needed-points.ts';
import { podDirectory } from './pod-directory.ts';

export interface Migration {
  readonly namespace: string;
  /** Selects the Pods of this Deployment. */
  readonly labelSelector: string;
  /** The name of this Pod. */
  readonly identity: string;
  readonly lock: LeaseLock;
  /** After this long, an operator that has lost its Lease has stopped writing. */
  readonly leaseDuration: Millis;
  readonly installed: InstalledStores;
  readonly stores: Pick<Stores, 'at'>;
  /** Creates the key if it is missing. @throws StoreError, KubeError */
  readonly recoveryKey: (store: Store) => Promise<RecoveryKey>;
  readonly objective: Cluster;
  readonly clock: Clock;
  readonly log: Log;
}

/** Long enough for the last files, and for the operator to start. If this Pod is lost, the old one then resumes. */
const HANDOVER = minutes(2);

/** @throws if a point would be lost with the old Pods */
export async function migrate(deps: Migration, signal: AbortSignal): Promise<void> {
  const { namespace, labelSelector, objective, clock, log } = deps;
  const { items } = await objective.list(PODS, { namespace, labelSelector }, signal);
  const pods = items.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const old = pods.filter((pod) => emptyDirsOf(pod).includes('store'));
  const running = old.filter((pod) => textAt(pod, 'status', 'phase') === 'Running');
  if (running.length === 0) return;
  // The first copy of a record stays, and the leader has the current one.
  const leader = (await deps.lock.read(signal))?.record.holder;
  const sources = running.toSorted((a, b) => Number(nameOf(b) === leader) - Number(nameOf(a) === leader));
  const first = await copiesFrom(sources, deps, signal);
  if (first.length === 0) return;
  for (const copy of first) await copyVerifiedPoints(copy, signal);
  const successors = pods.filter((pod) => !old.includes(pod)).map(nameOf);
  const holder = await takeLease(successors, deps, signal);
  try {
    await clock.sleep(deps.leaseDuration, signal);
    for (const copy of await copiesFrom(sources, deps, signal)) await copyEverything(copy, signal);
    if (!(await keepLease(holder, deps, signal)))
      throw new Error('the old operator resumed before the copy was complete');
  } catch (error) {
    await releaseLease(deps);
    throw error;
  }
  log.info({ pods: sources.map(nameOf) }, 'the recovery points of the old Pods are in the store');
}

const nameOf = ({ metadata }: KubeObject): string => metadata.name;

const emptyDirsOf = (pod: KubeObject): readonly unknown[] =>
  arrayAt(pod, 'spec', 'volumes').flatMap((volume) => (at(volume, 'emptyDir') ? at(volume, 'name') : []));

const isLostWith = (pod: KubeObject, directory: string): boolean =>
  arrayAt(pod, 'spec', 'containers')
    .filter((container) => at(container, 'name') === 'operator')
    .flatMap((container) => arrayAt(container, 'volumeMounts'))
    .filter((mount) => emptyDirsOf(pod).includes(at(mount, 'name')))
    .some((mount) => isBelow(directory, textAt(mount, 'mountPath') ?? ''));

/** @throws StoreError if there are points and no store that can be written */
async function copiesFrom(
  pods: readonly KubeObject[],
  deps: Migration,
  signal: AbortSignal,
): Promise<readonly Copy[]> {
  const { namespace, objective, log } = deps;
  const needed = neededPoints(
    await listOf(objective, resourceOf(drScenarioKind), {}, signal),
    await listOf(objective, resourceOf(recoveryPointKind), {}, signal),
  );
  const copies: Copy[] = [];
  for (const pod of pods)
    for (const [path, starts] of needed) {
      if (!isLostWith(pod, path)) continue;
      const from = podDirectory({ namespace, name: nameOf(pod) }, path, deps);
      const keys = await from.keys(signal);
      const points = pointsAmong(keys).filter((name) => starts.some((start) => name.startsWith(start)));
      const place = locateStore({ filesystem: { path } }, deps.installed);
      if (Object.keys(place).length === 0) {
        if (points.length === 0) continue;
        throw new StoreError(
          'StoreMisconfigured',
          `${from.location} has recovery points, such as ${points[0]}, and the installation has no store for them. Upgrade again with the chart value store.s3, store.azure, store.gcs or store.existingClaim`,
        );
      }
      const to = deps.stores.at(place);
      await checkStoreWritable(to, { namespace, name: deps.identity, uid: '' }, signal);
      copies.push({ from, keys, points, to, key: await deps.recoveryKey(to), log });
    }
  return copies;
}

/** Leaves the Lease to another new Pod that has it. @returns its holder */
function takeLease(successors: readonly string[], deps: Migration, signal: AbortSignal): Promise<string> {
  const { lock, identity, clock } = deps;
  return pollUntil({ clock, interval: seconds(1) }, signal, async () => {
    const { record, version } = (await lock.read(signal)) ?? {};
    if (record !== undefined && record.holder !== identity && successors.includes(record.holder))
      return record.holder;
    const [now, transitions] = [clock.now(), (record?.transitions ?? 0) + 1];
    const taken = { holder: identity, leaseDuration: HANDOVER, acquired: now, renewed: now, transitions };
    return (await lock.write(taken, version, signal))?.record.holder;
  });
}

/** @returns false if the Lease has changed hands */
async function keepLease(holder: string, { lock, identity, clock }: Migration, signal: AbortSignal) {
  const lease = await lock.read(signal);
  if (lease?.record.holder !== holder) return false;
  const renewed = { ...lease.record, renewed: clock.now() };
  return holder !== identity || (await lock.write(renewed, lease.version, signal)) !== undefined;
}

/** Lets the old operator resume at once. Otherwise the Lease expires. */
async function releaseLease({ lock, identity, log }: Migration): Promise<void> {
  const { signal } = new AbortController();
  try {
    const lease = await lock.read(signal);
    if (lease?.record.holder === identity)
      await lock.write({ ...lease.record, holder: '' }, lease.version, signal);
  } catch (error) {
    log.warn({ lease: lock.name, error: describeError(error) }, 'failed to release the lease');
  }
}
