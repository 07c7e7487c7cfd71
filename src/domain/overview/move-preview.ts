/** Predicts the effect of a planned move, for its confirmation. The operator makes the final admission decision. Pure. */

import { moveObstacleOf } from '../execution/move-obstacle.ts';
import { oriented } from '../fencing/reverse-replication.ts';
import { describeAtRisk, emptyVolumes, summarizePvcData } from '../protection/data-at-risk.ts';
import { describeUnconfirmedDeletion, unconfirmedDeletion } from '../protection/unconfirmed-deletion.ts';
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
  return deletion && describeUnconfirmedDeletion(deletion);
}
