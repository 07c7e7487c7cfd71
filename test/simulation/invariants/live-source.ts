/** A failover from a source that answers never runs beside it, and loses no write. One that hangs costs seconds. */
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { Application } from '../sequence.ts';
import { applicationNamed } from '../world/applications.ts';
import { applicationOf, type Execution, hasEnded, type Scenario } from '../world/resources.ts';
import type { World } from '../world/world.ts';
import { lostChanges } from './moves.ts';

/** A region's health still shows a fault this long after it has ended. */
const HEALTH_LAG_MILLIS = 60_000;
/** The limit of silence, the pause between two probes, and a pass. */
const MAX_SILENCE_MILLIS = 8000;

interface Failover {
  execution: Execution;
  readonly application: Application;
  readonly startedAt: number;
  /** The application ran only in the source when it started. */
  readonly isFromHome: boolean;
}

const isUndisturbed = (world: World, { startedAt, isFromHome }: Failover): boolean =>
  isFromHome &&
  !world.isRecovering &&
  world.lastActionStartedAt <= startedAt &&
  !world.faults.occurredSince(startedAt - HEALTH_LAG_MILLIS, /./);

const hasSucceeded = ({ status }: Execution, wanted: string): boolean =>
  status?.steps?.some(({ kind, phase }) => kind === wanted && phase === 'Succeeded') === true;

function checkLastWrites(world: World, failover: Failover): void {
  const { application, execution } = failover;
  const { metadata, spec, status } = execution;
  const isOwed =
    isUndisturbed(world, failover) &&
    spec?.recoveryPoint === 'latest' &&
    spec.acceptEmpty === undefined &&
    status?.plan?.move?.continues !== true &&
    // Destroyed data must not be copied, damage may not be noticed, and slow storage may outlast the limit.
    !world.truth.hasDeletions.has(application) &&
    world.recentHarms(application).length === 0 &&
    (hasSucceeded(execution, 'Capture') || world.setup.storage === 'instant');
  if (!isOwed) return;
  const [lost] = lostChanges(world, application, world.cluster(status?.plan?.sourceRegion ?? ''), world.now);
  world.judge('last-write-lost', lost && `the source of ${metadata.name} answered, but ${lost.description}`);
}

/** Only a partition is certain to leave every request unanswered. */
function checkSilence(world: World, { execution: { metadata, status } }: Failover): void {
  const partition = world.faults.periods.findLast(
    ({ name }) => name === `partition ${status?.plan?.sourceRegion}`,
  );
  if (partition === undefined) return;
  if (
    world.faults.periods.some(
      (other) => other !== partition && other.until >= partition.from - HEALTH_LAG_MILLIS,
    )
  )
    return;
  for (const { id, kind, optional, startedAt = '', finishedAt = '' } of status?.steps ?? []) {
    // The source's agent works, so it is not silent for this step.
    if (kind === 'SelfFence') continue;
    const from = Math.max(partition.from, Date.parse(startedAt));
    const waited = Math.min(partition.until, Date.parse(finishedAt)) - from;
    if (optional === true)
      world.judge(
        'waited-for-lost-source',
        waited > MAX_SILENCE_MILLIS &&
          `the step ${id} of ${metadata.name} waited ${waited} ms for a silent source`,
      );
  }
}

function checkSlowSource(world: World, { execution, isFromHome }: Failover): void {
  const { metadata, status } = execution;
  const [fault, ...others] = world.faults.periods;
  if (!isFromHome || others.length > 0 || fault?.name !== `slow ${status?.plan?.sourceRegion}`) return;
  const close = status?.steps?.find(({ kind }) => kind === 'Close');
  world.judge(
    'split-brain',
    close?.reason === 'Omitted' &&
      `${metadata.name} did not fence a source that is only slow: ${close.message}`,
  );
}

/** A failover that follows an unfinished one does not go back behind its final capture. */
function checkRepetition(world: World, { application, execution }: Failover, earlier: Execution): void {
  const [before, plan] = [earlier.status?.plan, execution.status?.plan];
  const isOwed =
    earlier.status?.phase === 'Failed' &&
    hasSucceeded(earlier, 'Capture') &&
    execution.spec?.recoveryPoint === 'latest' &&
    before?.sourceRegion === plan?.sourceRegion &&
    world.recentHarms(application).length === 0 &&
    !world.faults.occurredSince(0, /store|clock/);
  if (!isOwed) return;
  world.judge(
    'last-write-lost',
    (plan?.pointCapturedAt ?? '') < (before?.pointCapturedAt ?? '') &&
      `${execution.metadata.name} restored ${plan?.recoveryPoint}, although ${before?.recoveryPoint} was captured after the fence`,
  );
}

/** The same holds for `recover`, which has no DRExecution. @returns the check for its end */
export function watchLiveRecovery(
  world: World,
  scenario: Scenario,
  source: ModelCluster,
): (isOk: boolean) => void {
  const application = applicationOf(scenario);
  if (application === undefined || world.homeOf(application) !== source || world.faults.occurredSince(0, /./))
    return () => undefined;
  let [isOver, ranTwice] = [false, false];
  world.otherRegion(source).api.onChange(() => {
    ranTwice ||= !isOver && world.runningIn(application).length > 1;
  });
  return (isOk) => {
    isOver = true;
    world.judge('split-brain', ranTwice && `${application} ran in both regions during recover`);
    const isIntact =
      !world.truth.hasDeletions.has(application) && world.recentHarms(application).length === 0;
    if (!isOk || !isIntact || world.setup.storage !== 'instant') return;
    const [lost] = lostChanges(world, application, source, world.now);
    world.judge('last-write-lost', lost && `the source of recover answered, but ${lost.description}`);
  };
}

export function watchLiveSources(world: World): void {
  const ended = new Map<Application, Execution>();
  const running = new Map<string, Failover>();
  world.objective.api.onChange(({ object }) => {
    const execution = object as Execution;
    const [application, plan] = [applicationNamed(execution.spec?.scenario), execution.status?.plan];
    if (object.kind !== 'DRExecution' || execution.spec?.kind !== 'Failover' || world.objective.isDown)
      return;
    if (application === undefined || plan === undefined) return;
    const { uid } = object.metadata;
    const known = running.get(uid);
    if (known !== undefined) known.execution = execution;
    if (!hasEnded(execution)) {
      const isFromHome = world.homeOf(application) === world.cluster(plan.sourceRegion);
      if (known === undefined) running.set(uid, { execution, application, startedAt: world.now, isFromHome });
      return;
    }
    running.delete(uid);
    if (known === undefined) return;
    const earlier = ended.get(application);
    ended.set(application, execution);
    if (execution.status?.phase !== 'Succeeded') return;
    if (earlier !== undefined) checkRepetition(world, known, earlier);
    checkLastWrites(world, known);
    checkSilence(world, known);
    checkSlowSource(world, known);
  });
  for (const region of world.regions)
    region.api.onChange(({ object: { kind, metadata } }) => {
      for (const failover of running.values())
        if (kind === 'Pod' && metadata.namespace === failover.application && isUndisturbed(world, failover))
          world.judge(
            'split-brain',
            world.runningIn(failover.application).length > 1 &&
              `${failover.application} runs in both regions during ${failover.execution.metadata.name}`,
          );
    });
}
