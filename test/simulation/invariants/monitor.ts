/** Runs the checks that must hold at every moment of a run. */

import { textAt } from '../../../src/api/fields.ts';
import { storedCopies } from '../data/repository.ts';
import { MOVER_NAMESPACE } from '../world/installation.ts';
import { layoutVolumes } from '../world/layouts.ts';
import {
  type Execution,
  hasEnded,
  isMove,
  type Point,
  policies,
  type Scenario,
  scenarios,
  unfinished,
} from '../world/resources.ts';
import type { World } from '../world/world.ts';
import { watchAcceptance } from './acceptance.ts';
import { watchConsent } from './consent.ts';
import { checkCopies } from './copies.ts';
import { noteDamage } from './damage.ts';
import { checkDatabase, watchCopyOrder, watchLocalCopies, watchServing } from './database.ts';
import { checkDnsEdits } from './dns.ts';
import { watchEffects } from './effects.ts';
import { watchEverydayRestores } from './everyday-restores.ts';
import { agentRequestCheck, checkReturns, watchAgents } from './fence-agent.ts';
import { checkBindings, checkSharedController } from './fences.ts';
import { checkGlance } from './glance.ts';
import { checkGroup } from './groups.ts';
import { checkListedSnapshots, notePoint, watchPointRemovals } from './history.ts';
import { checkIdentity } from './identity.ts';
import { checkDestructions, checkLastCopies } from './last-copy.ts';
import { watchLastWrites } from './last-write.ts';
import { checkTestCleanup } from './leaks.ts';
import { watchLiveSources } from './live-source.ts';
import { watchMoves } from './move-order.ts';
import { checkMove } from './moves.ts';
import { watchObjects, watchOperatorObjects } from './objects.ts';
import { checkDependencies, checkFencingWithoutStore, checkRetired, checkSplitBrain } from './one-region.ts';
import { watchDuties } from './operator-duties.ts';
import { watchOwners, watchPrefills } from './placement.ts';
import { checkRecords } from './records.ts';
import { watchRestores } from './restores.ts';
import { watchRollbacks } from './rollback-writes.ts';
import { watchReleases } from './rollouts.ts';
import { checkReportedLoss, checkShownLosses } from './shown-loss.ts';
import { watchLogs, watchMethods } from './slow-snapshots.ts';
import { checkStaleness } from './staleness.ts';
import { checkStandby } from './standby.ts';
import { Stopwatch } from './stopwatch.ts';
import { checkHandOver, checkStarvation } from './storage.ts';
import { checkTestCopies } from './teams.ts';
import { watchTemplates } from './templates.ts';

const ROUND_SECONDS = 10;
/** Requests in a minute without an execution, a fault or an edit. A minute with a capture has about 600. */
const IDLE_REQUESTS = { perOperator: 300, perScenario: 600, perPolicy: 100, perEarlyCapture: 300 };
/** `perScenario` covers two volumes, and an RPO of at least this. */
const USUAL_RPO_SECONDS = 120;
const PER_FURTHER_VOLUME = 50;
/** After a capture this slow at the usual RPO, the next ones start early, so that another like it would still end within the RPO. */
const SLOW_CAPTURE_MILLIS = 20_000;
/** Captures also start early until ten in a row have proved steady, which a first copy is not. */
const EARLY_CAPTURES = { afterSlow: 20, afterFirstCopy: 10 };

/** @returns the stopwatch, which runs while a problem is within its grace period */
export function monitor(world: World): Stopwatch {
  const { scheduler, objective, regions } = world;
  const stopwatch = new Stopwatch(scheduler);
  const every = (seconds: number, run: () => void): void =>
    void scheduler.after(Math.max(seconds * 1000, (world.shutdowns.at(-1)?.until ?? 0) - world.now), () => {
      run();
      every(seconds, run);
    });
  every(ROUND_SECONDS, () => {
    const stored = storedCopies(world.bucket);
    stopwatch.nextRound();
    noteDamage(world, stored);
    checkLastCopies(world, stored);
    checkCopies(world, stored, stopwatch);
    checkRecords(world, stopwatch);
    checkDnsEdits(world, stopwatch);
    checkIdentity(world, stopwatch);
    checkStandby(world, stopwatch);
    checkGlance(world);
    checkSplitBrain(world, stopwatch);
    checkFencingWithoutStore(world, stopwatch);
    checkBindings(world, stopwatch);
    checkReturns(world, stopwatch);
    if (world.setup.addOn === 'scenario') checkSharedController(world, stopwatch);
    checkRetired(world);
    for (const region of regions) checkTestCleanup(world, region);
    for (const region of regions) checkStarvation(world, region, stopwatch);
    for (const region of regions) world.waitingMovers.check(region, stopwatch);
    if (world.setup.database === 'cluster') checkDatabase(world, stopwatch);
    checkDestructions(world, stored, stopwatch);
    checkListedSnapshots(world, stored);
    if (world.setup.replicator !== 'none') world.judge('primary-overwritten', world.replicator.violations[0]);
  });
  every(45, () => void checkStaleness(world));
  every(70, () => void checkShownLosses(world));
  let [requestsBefore, lastExecutionAt, repairs, moverPods, earlyCaptures] = [0, 0, 0, 0, 0];
  const pace = (): number => Math.max(1, USUAL_RPO_SECONDS / world.rpoSeconds);
  const earlyCapturesLeft = new Map<string, number>();
  const noteCapture = (scenario: string, startedAt: string, isFirstCopy: boolean): void => {
    const isSlow = (world.now - Date.parse(startedAt)) * pace() > SLOW_CAPTURE_MILLIS;
    const left = Math.max(
      (earlyCapturesLeft.get(scenario) ?? -1) - 1,
      isSlow ? EARLY_CAPTURES.afterSlow : -1,
      isFirstCopy ? EARLY_CAPTURES.afterFirstCopy : -1,
    );
    earlyCapturesLeft.set(scenario, left);
    if (left >= 0) earlyCaptures += 1;
  };
  const checkAgentRequests = agentRequestCheck(world);
  every(60, () => {
    const total = world.operators.reduce((sum, { requests }) => sum + requests, 0);
    const [count, { perOperator, perScenario, perPolicy }] = [total - requestsBefore, IDLE_REQUESTS];
    const limit =
      Math.max(0, layoutVolumes(world.setup).length - 2) * PER_FURTHER_VOLUME +
      earlyCaptures * IDLE_REQUESTS.perEarlyCapture +
      world.operators.length * perOperator +
      scenarios(world).length * perScenario * pace() +
      policies(world).length * perPolicy;
    const idleSeconds = Math.min(
      world.faults.quietSeconds(),
      (world.now - Math.max(world.lastActionAt, lastExecutionAt)) / 1000,
    );
    [requestsBefore, earlyCaptures] = [total, 0];
    world.timeline.note('status', `${count} requests in the last minute; ${moverPods} mover Pods so far`);
    const isIdle = idleSeconds > 90 && unfinished(world).length === 0;
    checkAgentRequests(isIdle);
    if (!isIdle) return;
    // Damage may be found long after it was done. Each harm or displaced volume allows for one more capture, once.
    const causes = world.harms.length + world.displacedVolumes;
    const isRepair = count > limit && count <= limit + perScenario && repairs < causes;
    if (isRepair) repairs += 1;
    world.judge(
      'too-many-requests',
      count > limit && !isRepair && `${count} requests in an idle minute; the limit is ${limit}`,
    );
  });
  objective.api.onChange(({ old, object }) => {
    if (object.kind === 'RecoveryPoint') notePoint(world, object as Point);
    const [confirmedBefore, confirmedAt] = [old, object].map((version) =>
      textAt(version, 'status', 'recoveryPoint', 'confirmedAt'),
    );
    if (object.kind === 'DRScenario' && confirmedAt !== undefined && confirmedAt !== confirmedBefore) {
      const { metadata, status } = object as Scenario;
      noteCapture(
        `${metadata.namespace}/${metadata.name}`,
        confirmedAt,
        status?.replication?.wasFirstCopy === true,
      );
    }
    // The engineer's commands are not steps. `open` reverses replication, and an edit may resume it.
    const isEdit = object.kind === 'DRScenario' && old?.metadata.generation !== object.metadata.generation;
    if (isEdit || textAt(old, 'status', 'activeRegion') !== textAt(object, 'status', 'activeRegion'))
      lastExecutionAt = world.now;
    if (object.kind !== 'DRExecution' || old === undefined) return;
    const execution = object as Execution;
    lastExecutionAt = world.now;
    if (!hasEnded(execution) || hasEnded(old as Execution)) return;
    checkReportedLoss(world, execution);
    if (execution.spec?.group !== undefined) checkGroup(world, execution);
    if (!isMove(execution)) return;
    const { metadata, spec, status } = execution;
    const isWhole = status?.steps?.every(({ phase }) => phase === 'Succeeded');
    world.cutovers.set(
      `${metadata.namespace}/${spec?.scenario}`,
      isWhole ? status?.plan?.recoveryRegion : undefined,
    );
    if (spec?.group !== undefined) checkDependencies(world, execution);
  });
  for (const region of regions)
    region.api.onChange(({ old, object }) => {
      if (old === undefined && object.kind === 'Pod' && object.metadata.namespace === MOVER_NAMESPACE)
        moverPods += 1;
      if (object.kind === 'Pod') checkHandOver(world, region);
      // By the next round, the failover and the outage that explain a start may have ended.
      if (object.kind === 'Pod') checkRetired(world);
      if (object.kind === 'Pod' && object.metadata.namespace?.startsWith('drill-')) checkTestCopies(world);
    });
  if (world.setup.database === 'cluster') watchServing(world);
  if (world.setup.addOn !== 'none') watchOperatorObjects(world);
  if (world.setup.template === 'inherited') watchTemplates(world);
  if (world.setup.duties === 'routing') watchDuties(world);
  if (world.setup.addOn === 'prepared') watchAcceptance(world);
  const hasPools = world.setup.nodes === 'pools';
  if (hasPools) watchPrefills(world);
  const checkOwners = hasPools ? watchOwners(world) : undefined;
  const checkRelease = watchReleases(world);
  watchMoves(world, (execution, startedAt, stoppedAt) => {
    world.arrivedAt.set(execution.spec?.scenario, world.now);
    checkOwners?.(execution, startedAt);
    checkRelease(execution);
    checkMove(world, execution, startedAt, stoppedAt);
  });
  if (world.setup.copies === 'snapshots') watchMethods(world);
  if (world.setup.backups === 'logged') watchLogs(world);
  if (world.setup.backups === 'local') watchLocalCopies(world);
  if (world.setup.database === 'cluster') watchCopyOrder(world);
  watchConsent(world);
  watchAgents(world);
  watchPointRemovals(world);
  watchEffects(world);
  watchRestores(world);
  watchEverydayRestores(world);
  watchObjects(world);
  watchRollbacks(world);
  watchLastWrites(world);
  watchLiveSources(world);
  return stopwatch;
}
