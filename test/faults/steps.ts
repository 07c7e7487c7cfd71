/** Performs the steps of a sequence on the lab. Every wait has a deadline. */
import { setTimeout as pause } from 'node:timers/promises';
import type { LabCluster } from '../../hack/lab/types.ts';
import type { Administrator } from './administrator.ts';
import { NAMESPACE } from './application.ts';
import { unmetGoals, wasProtected } from './check.ts';
import { harmData } from './data-faults.ts';
import { damagePoint, type Faults } from './faults.ts';
import type { Checkpoint, Execution, Forgotten, ReadBack } from './history.ts';
import { intervene } from './interventions.ts';
import { readStatus, scenarioPath } from './observe-objective.ts';
import type { Recorder } from './recorder.ts';
import type { Fault, Role, Sequence, Step } from './sequence-types.ts';
import type { Site } from './site.ts';

/** How long a checkpoint may take. It covers a DNS timeout and several step timeouts, on a busy machine. */
const CHECKPOINT_SECONDS = 300;
/** A checkpoint ends earlier if no execution has run, and no command was advised, for this long. */
const IDLE_MILLIS = 90_000;
/** How long the administrator lets Antipode work before acting on a notification. */
const PATIENCE_MILLIS = { lost: 8000, healed: 25_000 } as const;
/** A fault may keep an execution from starting or finishing, so these deadlines are not failures. */
const AWAIT_SECONDS = { started: 12, finished: 40 } as const;

export interface Run {
  readonly site: Site;
  readonly name: string;
  readonly volumes: Sequence['volumes'];
  readonly recorder: Recorder;
  readonly faults: Faults;
  readonly administrator: Administrator;
  readonly checkpoints: Checkpoint[];
  readonly readBacks: ReadBack[];
  /** The executions that earlier `await` steps or checkpoints have seen finish. */
  readonly awaited: Set<string>;
  damagedAt?: number;
  forgotten?: Forgotten | undefined;
  /** The number of edits so far. */
  edits: number;
  /** The number of commands that were run because a notification named them. */
  advised: number;
  log(line: string): void;
}

/** @returns false if a checkpoint was missed, which makes the remaining steps meaningless */
export async function perform(run: Run, step: Step): Promise<boolean> {
  switch (step.kind) {
    case 'recover':
      return recover(run);
    case 'settle':
      return reachGoal(run, undefined);
    case 'harm': {
      const readBack = await harmData(step.data, { ...run, standby: regionIn(run, 'standby') });
      if (readBack !== undefined) run.readBacks.push(readBack);
      return readBack === undefined || readBack.problems.length === 0;
    }
    case 'intervene':
      run.forgotten =
        (await intervene(step.action, {
          ...run,
          active: regionIn(run, 'active'),
          standby: regionIn(run, 'standby'),
        })) ?? run.forgotten;
      break;
    case 'begin':
      await begin(run, step.fault);
      break;
    case 'end':
      await run.faults.end(step.fault);
      break;
    case 'damage':
      await damageNewestPoint(run);
      break;
    case 'hold':
      await pause(step.seconds * 1000);
      break;
    case 'write':
      await run.recorder.sample({ rows: step.rows });
      break;
    case 'edit':
      await edit(run, step.target);
      break;
    case 'start':
      await start(run, step.operation);
      break;
    case 'await':
      await awaitExecution(run, step.state);
      break;
  }
  return true;
}

const hasFault = ({ faults }: Run, kind: Fault['kind']): boolean =>
  faults.active().some(({ fault }) => fault.kind === kind);

function regionIn({ site: { lab }, recorder }: Run, role: Role): LabCluster {
  const isInPrimary = recorder.activeRegion() === lab.source.name;
  return isInPrimary === (role === 'active') ? lab.source : lab.recovery;
}

async function begin(run: Run, fault: Fault): Promise<void> {
  const region = regionIn(run, fault.role ?? 'active');
  if (fault.role !== undefined) {
    // The roles swap when a move finishes, so two faults can select the same region.
    const isTaken = run.faults
      .active()
      .some((other) => other.fault.role !== undefined && other.region === region);
    run.log(isTaken ? `  skipped: ${region.name} already has a fault` : `  ${region.name}`);
    if (isTaken) return;
  }
  await run.faults.begin(fault, region);
}

async function damageNewestPoint(run: Run): Promise<void> {
  const { site, name, recorder } = run;
  const read = (): ReturnType<typeof readStatus> => readStatus(site.api(site.lab.objective), name);
  const hasOlderPoint = await recorder.until(90, async () => {
    const { recoveryPoints = [] } = await read();
    return recoveryPoints.filter(({ verifiedAt }) => verifiedAt !== undefined).length >= 2;
  });
  const point = (await read()).recoveryPoint?.name;
  if (!hasOlderPoint || point === undefined) throw new Error('a second recovery point was never verified');
  await damagePoint(site, name, point);
  run.damagedAt = Date.now();
  run.log(`  ${point}`);
}

async function edit(run: Run, target: 'application' | 'scenario'): Promise<void> {
  const { site, name, recorder } = run;
  run.edits += 1;
  if (target === 'application') await recorder.sample({ rows: 1, edit: `edit-${run.edits}` });
  else if (hasFault(run, 'objective killed')) run.log('  skipped: the objective cluster is down');
  else {
    const spec = { replication: { keep: 3 + run.edits }, objectives: { rto: `${10 + run.edits}m` } };
    await site.api(site.lab.objective).ok('PATCH', scenarioPath(name), { spec });
  }
}

async function start(run: Run, operation: 'move' | 'failover' | 'test'): Promise<void> {
  const active = regionIn(run, 'active');
  const move = active === run.site.lab.source ? 'switchover' : 'failback';
  const from = operation === 'failover' ? ['--from', active.name] : [];
  if (hasFault(run, 'objective killed')) run.log('  skipped: the objective cluster is down');
  else
    await run.administrator.run([
      'dr',
      operation === 'move' ? move : operation,
      run.name,
      '-n',
      NAMESPACE,
      ...from,
    ]);
}

async function awaitExecution(run: Run, state: 'started' | 'finished'): Promise<void> {
  if (hasFault(run, 'objective killed') || hasFault(run, 'operator killed')) return;
  const current = (): readonly Execution[] =>
    run.recorder.executions().filter(({ name }) => !run.awaited.has(name));
  await run.recorder.until(AWAIT_SECONDS[state], () =>
    state === 'started'
      ? current().some(({ phase }) => phase !== 'Pending')
      : current().every(({ phase }) => phase !== 'Running'),
  );
  if (state === 'finished') markAwaited(run);
}

function markAwaited({ recorder, awaited }: Run): void {
  for (const { name, finishedAt } of recorder.executions()) if (finishedAt !== undefined) awaited.add(name);
}

async function recover(run: Run): Promise<boolean> {
  const [outage] = run.faults.active();
  const lost = outage && { region: outage.region.name, since: outage.since };
  if (lost !== undefined && wasProtected(run.recorder.samples, lost)) return reachGoal(run, lost);
  run.log('  skipped: the scenario was not Protected when its region was lost');
  return true;
}

/** Waits for the goal of a checkpoint, and follows the notifications whenever Antipode makes no progress. */
async function reachGoal(run: Run, lost: Checkpoint['lost']): Promise<boolean> {
  const { recorder, administrator } = run;
  const goal = {
    from: Date.now(),
    lost,
    needsPoints: lost === undefined || run.volumes !== 'SnapshotHandle',
  };
  const patience = PATIENCE_MILLIS[lost === undefined ? 'healed' : 'lost'];
  let [idleSince, to, isReached] = [goal.from, goal.from, false];
  await recorder.until(CHECKPOINT_SECONDS, async (sample) => {
    if (!sample.hasOperator) throw new Error('the operator has exited');
    to = sample.at;
    const phases = recorder.executions().map(({ phase }) => phase);
    if (phases.includes('Running')) idleSince = sample.at;
    else isReached = !phases.includes('Pending') && unmetGoals(sample, goal).length === 0;
    if (!isReached && sample.at - idleSince > patience && (await administrator.followAdvice(sample))) {
      run.advised += 1;
      idleSince = Date.now();
    }
    return isReached || sample.at - idleSince > IDLE_MILLIS;
  });
  run.checkpoints.push({ ...goal, to });
  markAwaited(run);
  return isReached;
}
