/**
 * This file has VolSync listen in the recovery region for one sync of a claim. It does what
 * takes its time before a sync can begin, and needs nothing of the claim to stand still.
 */
import { type KubeObject } from '../../../api/object.ts';
import { FIELD_MANAGER, isOurs } from '../../../api/ownership.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { between, type Clock, type Millis, millis, type Tick } from '../../../domain/time.ts';
import { hasPrivilegedMovers, PRIVILEGED_MOVERS } from '../../../domain/volumes/mover-user.ts';
import { type Connection, connectionOf, destinationOf } from '../../../domain/volumes/volsync.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { createUnlessThere } from '../../../kube/create-unless-there.ts';
import type { Regions } from '../../engine.ts';
import { classesOf } from '../choose/driver-class.ts';
import { claimInRecovery } from '../choose/recovery-storage.ts';
import { getOne, listOf, type Maker, marksOf, NAMESPACE, SNAPSHOT_CLASS, typeOf } from '../kinds.ts';
import { orRefusal } from '../methods/method.ts';
import { type Ends, untilFree } from './former.ts';
import { type Key, originKey, REPLICATION_DESTINATION, REPLICATION_SOURCE } from './kinds.ts';
import { type Mover, moverOf } from './mover-of.ts';

const PAUSE = millis(500);
export const APPLY = { fieldManager: FIELD_MANAGER, force: true };

export interface ToSync {
  /** The claim is that of the source. */
  readonly claim: KubeObject;
  /** VolSync copies it for this reason. */
  readonly reason: string;
  /**
   * These are the drivers of its volume, and of that which the recovery region makes for it;
   * undefined where it is not of a CSI driver, or not known.
   */
  readonly drivers: Readonly<Record<'source' | 'recovery', string | undefined>>;
}

export interface SyncRequest {
  readonly point: string;
  readonly claims: readonly ToSync[];
  readonly spec: DRScenarioSpec;
  readonly regions: Regions;
  readonly maker: Maker;
  readonly clock: Clock;
  /** VolSync may take so long to begin. */
  readonly patience: Millis;
}

export interface Listening {
  /** This is the key of the ReplicationDestination. */
  readonly there: Key;
  readonly connection: Connection;
  /** The movers at both ends run as this user. */
  readonly user: Mover['user'];
}

/** @returns why it does not listen. @throws KubeError */
export function listen(
  { claim, drivers }: ToSync,
  recovery: Cluster,
  request: SyncRequest,
  since: Tick,
  signal: AbortSignal,
): Promise<Listening | string> {
  const { point, spec, maker, regions } = request;
  const here = originKey(claim);
  const wanted = claimInRecovery(claim, spec.replication.transforms);
  const there = { ...here, namespace: wanted.metadata.namespace ?? here.namespace };
  const ends: Ends = [
    { cluster: regions.source, kind: REPLICATION_SOURCE, key: here },
    { cluster: recovery, kind: REPLICATION_DESTINATION, key: there },
  ];
  return orRefusal(async () => {
    // The mover is read first, since the end that tells it may be removed below.
    const mover = await moverOf(claim, regions.source, signal);
    const obstacle = await untilFree(ends, maker, { ...request, since }, signal);
    if (obstacle !== undefined) return obstacle;
    await provideNamespace(there.namespace, mover, request, recovery, signal);
    const metadata = marksOf(maker, 'volsync', point);
    const snapshotClass = await snapshotClassIn(recovery, drivers.recovery, spec, signal);
    const options = { user: mover.user, snapshotClass };
    const service = spec.replication.volumes.volSync;
    const destination = destinationOf({
      ...there,
      claim: wanted,
      trigger: point,
      metadata,
      options,
      service,
    });
    await recovery.apply(destination, APPLY, signal);
    const connection = await untilListening(there, recovery, request, since, signal);
    if (connection !== undefined) return { there, connection, user: mover.user };
    return `VolSync in ${recovery.name} gives no address for it: see whether it runs, and the Service of ReplicationDestination ${there.namespace}/${there.name}`;
  });
}

/**
 * Returns the class that an end is to cut its snapshot by: VolSync itself finds only one that
 * is marked as the default. One that was asked for is of the source; where the recovery region
 * has it as well, it is meant there too.
 */
export async function snapshotClassIn(
  cluster: Cluster,
  driver: string | undefined,
  { replication: { volumes } }: DRScenarioSpec,
  signal: AbortSignal,
): Promise<string | undefined> {
  const classes = await listOf(cluster, SNAPSHOT_CLASS, {}, signal);
  const requested = classes.find(({ metadata }) => metadata.name === volumes.snapshotClass);
  if (requested !== undefined) return requested.metadata.name;
  return driver === undefined ? undefined : classesOf(driver, classes).standard;
}

/**
 * Makes the namespace and marks it as ours: the restore completes it with what the source's
 * has. That its movers are privileged is needed before; a namespace of others says that
 * itself.
 */
async function provideNamespace(
  name: string,
  { isPrivileged }: Mover,
  { maker, point }: Pick<SyncRequest, 'maker' | 'point'>,
  recovery: Cluster,
  signal: AbortSignal,
): Promise<void> {
  const annotations = isPrivileged ? { [PRIVILEGED_MOVERS]: 'true' } : {};
  const existing = await getOne(recovery, NAMESPACE, { name }, signal);
  if (existing === undefined) {
    const { labels } = marksOf(maker, 'volsync', point);
    const metadata = { name, labels, annotations };
    await createUnlessThere({ apiVersion: 'v1', kind: 'Namespace', metadata }, recovery, signal);
    return;
  }
  if (!isPrivileged || hasPrivilegedMovers(existing) || !isOurs(existing, maker.owner)) return;
  const type = await typeOf(recovery, NAMESPACE, signal);
  if (type !== undefined) await recovery.mergePatch(type, { name }, { metadata: { annotations } }, signal);
}

async function untilListening(
  there: Key,
  recovery: Cluster,
  { clock, patience }: SyncRequest,
  since: Tick,
  signal: AbortSignal,
): Promise<Connection | undefined> {
  for (;;) {
    const connection = connectionOf(await getOne(recovery, REPLICATION_DESTINATION, there, signal));
    if (connection !== undefined || between(since, clock.tick()) >= patience) return connection;
    await clock.sleep(PAUSE, signal);
  }
}
