/**
 * Tests whether the recovery region can read a driver's snapshots, using the first ones that are taken. A driver
 * without LIST_SNAPSHOTS reports every handle as ready, so only a provisioned volume counts as success.
 */

import { objectKey } from '../../../api/object.ts';
import type { TransformSpec } from '../../../api/v1alpha1/dr-scenario-transforms.ts';
import { seconds } from '../../../domain/base/time.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { listOf } from '../../../system/kube/requests.ts';
import type { Log } from '../../../system/runtime/log.ts';
import { findUnreadableSnapshots, type SnapshotCheck } from '../fill/import.ts';
import { SNAPSHOT_CLASS } from '../kinds.ts';
import { runLoggedSampleRestore } from '../verify/sample-restore.ts';
import { sampleKey } from '../verify/sample-schedule.ts';
import type { DriverKnowledge, RegionPair } from './driver-knowledge.ts';
import { type SnapshotRequest, snapshotVolume, type TakenSnapshot } from './snapshots.ts';

export interface DriverTest extends Omit<SnapshotCheck, 'recovery' | 'classes'> {
  readonly pair: RegionPair;
  readonly trials: DriverKnowledge;
  readonly recovery: Cluster | undefined;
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
  const { pair, trials, recovery, creator } = trial;
  const untried = new Map(
    wanted
      .filter(({ driver }) => trials.of(pair, driver).kind === 'untried')
      .map((item) => [item.driver, item]),
  );
  if (untried.size === 0) return undefined;
  if (recovery === undefined)
    return `${pair.recovery} cannot be reached, so it is unknown whether it can read snapshots from ${pair.source}; snapshots resume once it is reachable`;
  const check = { ...trial, recovery, classes: await listOf(recovery, SNAPSHOT_CLASS, {}, signal) };
  const volumes = wanted.flatMap(({ claim, driver }) => {
    const snapshot = taken.get(objectKey(claim));
    return snapshot === undefined ? [] : [snapshotVolume(claim, { driver, reason: '' }, false, snapshot)];
  });
  const tested = [...untried].flatMap(([driver, { claim }]) => {
    const volume = volumes.find((item) => item.claim === objectKey(claim));
    return volume === undefined ? [] : { claim, driver, volume };
  });
  const problems = await findUnreadableSnapshots(
    tested.map(({ volume }) => volume),
    check,
    signal,
  );
  for (const { driver, claim, volume } of tested) {
    const sample = { ...check, volumes, volume, claim, refusalAfter: ERROR_GRACE_PERIOD };
    const message = problems.get(volume.claim);
    const sampled =
      message === undefined
        ? await runLoggedSampleRestore(sample, trial.log, signal)
        : { kind: 'failed' as const, message };
    if (sampled.kind === 'failed') trials.learn(pair, driver, { kind: 'no', message: sampled.message });
    else {
      trials.samples.ended(sampleKey(creator.owner, recovery.name, volume), sampled);
      trials.learn(pair, driver, { kind: sampled.kind === 'filled' ? 'yes' : 'unconfirmed' });
    }
  }
  return undefined;
}
