/**
 * One round of the replication benchmark: captures and restores a workload with each method, on the same clusters.
 * Every capture is a full one, because each round creates a new engine with an empty cache. Every restore uses its own
 * namespace, to avoid conflicts with earlier restores.
 */

import type { PublishedPoint } from '../../src/replication/engine.ts';
import { transformedPoint } from '../../src/replication/points/transformed-point.ts';
import { systemClock } from '../../src/system/clock.ts';
import { quiet } from '../e2e/connect.ts';
import { type AllServices, nativeEngine } from '../support/services.ts';
import { nativeStore, scenarioOf } from './replication-engine.ts';
import type { Way } from './replication-report.ts';
import { backUp, inTurn, restoreByVelero, timed } from './replication-turns.ts';
import type { World } from './replication-world.ts';
import { mixedLoad, restoreUnits, untilSettled } from './restore-load.ts';

const signal = new AbortController().signal;

export interface Round {
  readonly world: World;
  /** The workload's namespace in the source region. */
  readonly namespace: string;
  readonly objects: number;
  /** Unique on these clusters and this bucket. */
  readonly name: string;
  /** Whether Velero runs first or last. Rounds alternate, because the order affects the background load. */
  readonly veleroFirst: boolean;
}

export interface Measured {
  /** The duration of each operation. */
  readonly seconds: ReadonlyMap<Way, number>;
  /** The size of the native engine's archive in the bucket. */
  readonly archiveBytes: number;
}

/** @throws Error if a capture or restore fails */
export async function measureRound(round: Round): Promise<Measured> {
  const taken = new Map<Way, number>();
  const native = () => captureNative(round, taken);
  const { point, engine } = await inTurn(round.veleroFirst, () => backUpByVelero(round, taken), native);
  await inTurn(
    round.veleroFirst,
    () => restoreVelero(round, taken),
    async () => {
      await restoreNative(round, engine, point, taken);
      await writeBare(round, taken);
    },
  );
  return { seconds: taken, archiveBytes: point.manifest.archive.bytes };
}

async function backUpByVelero({ world, namespace, name }: Round, taken: Map<Way, number>): Promise<void> {
  const spec = { includedNamespaces: [namespace], storageLocation: 'default', snapshotVolumes: false };
  taken.set('Velero backup', await backUp(world, name, spec));
}

async function captureNative({ world, namespace, objects, name }: Round, taken: Map<Way, number>) {
  const engine = nativeEngine({ store: nativeStore(world.velero.s3), clock: systemClock, log: quiet });
  const [scenario, spec] = [identityOf(name), scenarioOf(namespace)];
  const regions = { source: world.source, recovery: undefined };
  const [result, seconds] = await timed(() => engine.capture(scenario, spec, regions, signal));
  if (result.kind !== 'captured') throw new Error(`not captured: ${result.kind}`);
  const { point } = result;
  if (point.manifest.objects.length < objects)
    throw new Error(`only ${point.manifest.objects.length} of ${objects} objects were captured`);
  const [verification, verifySeconds] = await timed(() => engine.verify(point, spec, regions, signal));
  if (verification.kind !== 'verified')
    throw new Error(`the recovery point differs from the source: ${verification.differences[0]}`);
  taken.set('native capture', seconds);
  taken.set('native capture and proof', seconds + verifySeconds);
  return { point, engine };
}

async function restoreVelero({ world, namespace, name }: Round, taken: Map<Way, number>): Promise<void> {
  const to = `${name}-velero`;
  const [, seconds] = await timed(() => restoreByVelero(world, name, { from: namespace, to }));
  taken.set('Velero restore', seconds);
  await untilSettled(world.recovery, to);
}

/** Restores from the bucket, as the operator does. Only the benchmark renames the namespace, so that is not timed. */
async function restoreNative(
  { world, namespace, objects, name }: Round,
  engine: AllServices,
  { manifest }: PublishedPoint,
  taken: Map<Way, number>,
): Promise<void> {
  const to = `${name}-native`;
  const [opened, opening] = await timed(() => engine.open(manifest.name, signal));
  const point = transformedPoint(opened, [{ name: 'elsewhere', namespaces: [{ from: namespace, to }] }]);
  const [applied, seconds] = await timed(() =>
    restoreUnits(engine, point, identityOf(name), world.recovery, signal),
  );
  if (applied.length < objects) throw new Error(`only ${applied.length} of ${objects} objects were restored`);
  taken.set('native restore', opening + seconds);
  await untilSettled(world.recovery, to);
}

async function writeBare({ world, objects, name }: Round, taken: Map<Way, number>): Promise<void> {
  const to = `${name}-bare`;
  const load = mixedLoad(to, objects);
  const [, seconds] = await timed(() => world.bareRecovery.write('apply', load));
  taken.set('bare client apply', seconds);
  await untilSettled(world.recovery, to);
}

export const identityOf = (name: string) => ({ namespace: 'dr', name, uid: name });
