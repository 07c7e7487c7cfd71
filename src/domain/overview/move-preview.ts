/** Predicts the effect of a planned move, for its confirmation. The operator makes the final admission decision. Pure. */

import { type Downtime, describeSlowCapture, predictDowntime } from '../execution/move-downtime.ts';
import { moveObstacleOf } from '../execution/move-obstacle.ts';
import { oriented } from '../fencing/reverse-replication.ts';
import { formatBytes } from '../mover/progress.ts';
import { describeAtRisk, emptyVolumes, summarizePvcData } from '../protection/data-at-risk.ts';
import { describeUnconfirmedDeletion, unconfirmedDeletion } from '../protection/unconfirmed-deletion.ts';
import { formatDuration, type Millis, millis, seconds } from '../time.ts';
import { activeRegionOf, isLost, isMoved, type ScenarioFacts } from './facts.ts';

export type PlannedKind = 'Switchover' | 'Failback';

export interface MovePreview {
  /** The kind of move that leaves the active region. */
  readonly kind: PlannedKind;
  readonly from: string;
  readonly to: string;
  /** Why the operator would refuse the move. Undefined if no reason is known. */
  readonly blocker: string | undefined;
  /** The consequences, one sentence each. */
  readonly consequences: readonly string[];
}

export function previewMove(facts: ScenarioFacts, skipPreflight = false): MovePreview {
  const { spec, status } = facts.scenario;
  const from = activeRegionOf(facts.scenario);
  const isInPrimary = from === spec.source.region;
  const to = (isInPrimary ? spec.recovery : spec.source).region;
  const { atRisk } = summarizePvcData(status, oriented(spec, status.placement));
  const consequences = [
    describeDowntime(predictDowntime(status, spec)),
    `${from} is fenced and a final capture is taken; then the application starts in ${to} and DNS is switched`,
    atRisk.length === 0 ? 'no replicated data is lost' : describeAtRisk(atRisk),
    ...(status.placement?.left?.region === to
      ? [`the application's leftover objects in ${to} are replaced`]
      : []),
    `if a step fails before DNS is switched, the application is rolled back to ${from}`,
  ];
  const blocker = findBlocker(facts, skipPreflight) ?? emptyVolumes(atRisk, spec);
  return { kind: isInPrimary ? 'Switchover' : 'Failback', from, to, blocker, consequences };
}

const wholeSeconds = (time: Millis): Millis => seconds(Math.max(1, Math.round(time / 1000)));

function describeDowntime(downtime: Downtime | undefined): string {
  if (downtime === undefined)
    return 'the downtime cannot be predicted before the first capture and preflight check';
  const { bytesRead, bytesDownloaded } = downtime;
  const [capture, restore] = [wholeSeconds(downtime.capture), wholeSeconds(downtime.restore)];
  const reads = bytesRead === 0 ? '' : ` (reads ${formatBytes(bytesRead)})`;
  const downloads = bytesDownloaded === 0 ? '' : ` (downloads ${formatBytes(bytesDownloaded)})`;
  return `the predicted downtime is about ${formatDuration(millis(capture + restore))}: ${formatDuration(capture)} for the final capture${reads} and ${formatDuration(restore)} for the restore${downloads}`;
}

/** Ignores temporary obstacles, because the operator waits for them to clear. */
function findBlocker(
  { scenario, running, active }: ScenarioFacts,
  skipPreflight: boolean,
): string | undefined {
  // A running DR test does not count, because a move preempts it.
  if (running?.status.phase === 'Running' && running.spec.kind !== 'Test')
    return `DRExecution ${running.name} is still running`;
  if (isLost(active)) return `a final capture is not possible because ${activeRegionOf(scenario)} is down`;
  const obstacle = moveObstacleOf(scenario.status, skipPreflight);
  // Without fencing, which is the default, the console always shows this text, so it has to be short.
  if (obstacle !== undefined && obstacle.isTemporary !== true)
    return obstacle.rule === 'NotClosable'
      ? 'a region cannot be fenced: see the Closable condition'
      : obstacle.message;
  if (isMoved(scenario) && scenario.spec.failover.reprotect === 'Manual')
    return 'the application is not protected in its active region: set failover.reprotect to Automatic';
  const deletion = unconfirmedDeletion(scenario.status);
  if (deletion !== undefined) return describeUnconfirmedDeletion(deletion);
  const { replication, volumes } = scenario.status;
  // Until replication is reversed, the last capture is that of the other region.
  return isMoved(scenario)
    ? undefined
    : describeSlowCapture(scenario.spec, replication?.lastCaptureMillis, volumes);
}
