/**
 * Saves the recovery points that 0.5.0 and earlier kept in an emptyDir. It runs in an init container, and the rolling
 * update keeps the old Pods until it has succeeded. It copies the points, stops the old operator by taking its Lease,
 * and copies the rest. The operator of this Pod has the same identity, so it continues with that Lease.
 */

import { resolve } from 'node:path/posix';
import { arrayAt, at, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import type { StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { storedPoint, storedScenario, type Unparsed } from '../../api/v1alpha1/stored.ts';
import { ensureRecoveryKey, installedKeyring } from '../../controllers/recovery-key.ts';
import { type Clock, type Millis, minutes, seconds } from '../../domain/base/time.ts';
import type { RecoveryKey } from '../../domain/objects/point-format/recovery-key.ts';
import {
  type InstalledStores,
  isBelow,
  locateStore,
  POD_DIRECTORY,
} from '../../domain/records/scenario/defaults.ts';
import { leaseNameOf } from '../../domain/records/scenario/shards.ts';
import { nameStem } from '../../replication/points/layout.ts';
import { checkStoreWritable } from '../../replication/points/store-checks.ts';
import { createCluster } from '../../system/kube/client/cluster-client.ts';
import type { Connection } from '../../system/kube/client/kubeconfig.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { type LeaseLock, leaseLock } from '../../system/kube/controller/lease-lock.ts';
import { unobservedClient } from '../../system/kube/observers.ts';
import { listOf, secretReader } from '../../system/kube/requests.ts';
import { PODS, RECOVERY_POINTS, SCENARIOS } from '../../system/kube/resource-types.ts';
import { closing } from '../../system/runtime/disposal.ts';
import { describeError, type Log } from '../../system/runtime/log.ts';
import { pollUntil } from '../../system/runtime/poll.ts';
import { type Store, StoreError } from '../../system/store/store.ts';
import { createNoKey, createStores, type Stores } from '../../system/store/stores.ts';
import type { Ambient } from '../operator.ts';
import type { Options } from '../options.ts';
import { type Copy, copyEverything, copyVerifiedPoints, pointsAmong } from './copy-files.ts';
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
    await listOf(objective, SCENARIOS, {}, signal),
    await listOf(objective, RECOVERY_POINTS, {}, signal),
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

/**
 * Finds the directories that scenarios and RecoveryPoints refer to, and the points that they need there.
 * A scenario that has changed its store has left points behind. They must stay there: their sequence numbers could
 * make them the newest points of the other store.
 * @returns for each directory, what the names of its needed points begin with
 */
function neededPoints(
  scenarios: readonly KubeObject[],
  points: readonly KubeObject[],
): ReadonlyMap<string, readonly string[]> {
  const needed = new Map<string, string[]>();
  const add = (store: Unparsed<StoreSpec> | undefined, start: string | undefined): void => {
    if (store === undefined || start === undefined || (store.s3 ?? store.azure ?? store.gcs)) return;
    const directory = resolve('/', store.filesystem?.path ?? POD_DIRECTORY);
    needed.getOrInsert(directory, []).push(start);
  };
  for (const { metadata, status } of points.map(storedPoint)) add(status?.store, metadata.name);
  for (const { metadata, status } of scenarios.map(storedScenario)) {
    const { acceptedSpec, recoveryPoints = [], placement } = status ?? {};
    const stem = nameStem({ namespace: metadata.namespace ?? '', name: metadata.name });
    add(acceptedSpec && (acceptedSpec.replication?.store ?? {}), stem);
    for (const { store, name } of recoveryPoints) add(store, name);
    add(placement?.departure?.store, placement?.departure?.recoveryPoint);
  }
  return needed;
}

/**
 * Wires up the init container that saves the points of an earlier release.
 * @returns the exit code
 */
export async function runMigration(
  { namespace, identity, sharding, lease, stores: installed, migrateFrom: labelSelector = '' }: Options,
  connection: Connection,
  { outside: { openPool, openStore }, clock, random, log }: Ambient,
  signal: AbortSignal,
): Promise<number> {
  const client = { name: 'objective', clock, random, log, observer: unobservedClient, openPool };
  await using objective = closing(createCluster(connection, client));
  const keyring = installedKeyring(objective, namespace, clock);
  const recoveryKey: Migration['recoveryKey'] = (store) =>
    pollUntil({ clock, interval: seconds(1) }, signal, async () => {
      const obstacle = await ensureRecoveryKey({ objective, namespace, keyring }, [store], signal);
      if (obstacle !== undefined) throw new StoreError('StoreMisconfigured', obstacle);
      return (await keyring(signal))?.keys[0];
    });
  const secrets = secretReader(objective, namespace);
  const stores = createStores(installed, { secrets, keyring, openStore, createKey: createNoKey });
  const lock = leaseLock(objective, { namespace, name: leaseNameOf(sharding.own) });
  const pod = { namespace, identity, labelSelector, lock, leaseDuration: lease.leaseDuration };
  try {
    await migrate({ ...pod, installed, stores, recoveryKey, objective, clock, log }, signal);
    return 0;
  } catch (error) {
    log.error({}, `the upgrade waits, and the old Pod keeps its recovery points: ${describeError(error)}`);
    return 1;
  }
}
