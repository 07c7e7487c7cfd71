/**
 * Tests whether the recovery region can read a driver's snapshots, using the first ones that are taken. A driver
 * without LIST_SNAPSHOTS reports every handle as ready, so only a provisioned volume counts as success.
 */

import { objectKey } from '../../../api/object.ts';
import type { TransformSpec } from '../../../api/v1alpha1/dr-scenario-transforms.ts';
import { type Clock, type Millis, seconds } from '../../../domain/base/time.ts';
import type { SnapshotReadability } from '../../../domain/data/volumes/strategy.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import type { Log } from '../../../system/runtime/log.ts';
import { findUnreadableSnapshots, importForCheck, snapshotClassesByDriver } from '../fill/import.ts';
import { type PointOwner, selectorOf } from '../kinds.ts';
import { runLoggedSampleRestore } from '../verify/sample-restore.ts';
import { sampleKey } from '../verify/sample-schedule.ts';
import type { DriverKnowledge, RegionPair } from './driver-knowledge.ts';
import { type SnapshotRequest, snapshotVolume, type TakenSnapshot } from './snapshots.ts';

export interface DriverTest {
  readonly point: string;
  readonly creator: PointOwner;
  readonly pair: RegionPair;
  readonly trials: DriverKnowledge;
  readonly recovery: Cluster | undefined;
  /** How long the recovery region may take to answer. */
  readonly timeout: Millis;
  readonly clock: Clock;
  readonly log: Log;
  readonly transforms: readonly TransformSpec[];
}

/** The provisioner retries after 1, 3 and 7 seconds, so an error that lasts longer is not transient. */
const ERROR_GRACE_PERIOD = seconds(8);

/**
 * Makes the recovery region read one snapshot of each untested driver.
 * @returns why the test cannot run now; undefined once every driver has a result
 * @throws KubeError
 */
export async function testDrivers(
  trial: DriverTest,
  wanted: readonly SnapshotRequest[],
  taken: ReadonlyMap<string, TakenSnapshot>,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { pair, trials, recovery, point, creator, timeout, clock } = trial;
  const untried = new Map(
    wanted
      .filter(({ driver }) => trials.of(pair, driver).kind === 'untried')
      .map((item) => [item.driver, item]),
  );
  if (untried.size === 0) return undefined;
  if (recovery === undefined)
    return `${pair.recovery} cannot be reached, so it is unknown whether it can read snapshots from ${pair.source}; snapshots resume once it is reachable`;
  const classes = await snapshotClassesByDriver(recovery, signal);
  const volumes = wanted.flatMap(({ claim, driver }) => {
    const snapshot = taken.get(objectKey(claim));
    return snapshot === undefined ? [] : [snapshotVolume(claim, { driver, reason: '' }, false, snapshot)];
  });
  const imports = [...untried].flatMap(([driver, { claim }]) => {
    const volume = volumes.find((item) => item.claim === objectKey(claim));
    const snapshotImport = volume && importForCheck(volume, point, creator, classes);
    return volume && snapshotImport ? { ...snapshotImport, claim, driver, volume } : [];
  });
  const options = { labelSelector: selectorOf(creator, 'check', point), timeout, clock };
  const problems = await findUnreadableSnapshots(imports, recovery, options, signal);
  const provision = async (
    claim: SnapshotRequest['claim'],
    volume: PointVolume,
  ): Promise<Exclude<SnapshotReadability, { kind: 'untried' }>> => {
    const manifest = { name: point, volumes };
    const sample = { ...trial, manifest, volume, claim, recovery, classes, refusalAfter: ERROR_GRACE_PERIOD };
    const sampled = await runLoggedSampleRestore(sample, trial.log, signal);
    if (sampled.kind === 'failed') return { kind: 'no', message: sampled.message };
    trials.samples.ended(sampleKey(creator.owner, recovery.name, volume), sampled);
    return { kind: sampled.kind === 'filled' ? 'yes' : 'unconfirmed' };
  };
  for (const { driver, content, claim, volume } of imports) {
    const message = problems.get(content);
    const found = message === undefined ? await provision(claim, volume) : { kind: 'no' as const, message };
    trials.learn(pair, driver, found);
  }
  return undefined;
}
