/** Runs one sequence in a new world: the setup, the steps, and the checks that follow the end of all faults. */

import { textAt } from '../../../src/api/fields.ts';
import { SCHEDULED_LABEL } from '../../../src/api/v1alpha1/scheduled-test.ts';
import type { Outcome } from '../actions/action.ts';
import { APPLICATION_ACTIONS, deployApplication } from '../actions/applications.ts';
import { ACTIONS } from '../actions/catalogue.ts';
import { expectAttachedStart } from '../invariants/attached-start.ts';
import { readHistory, usablePoints } from '../invariants/history.ts';
import { expectNoLeaks } from '../invariants/leaks.ts';
import { monitor } from '../invariants/monitor.ts';
import { releaseExecutions } from '../invariants/on-call.ts';
import { expectProtection, expectUnattended, troubledApplications } from '../invariants/protection.ts';
import {
  expectNoLogs,
  expectOnlyBusyFolders,
  expectOnlyLogs,
  expectRpo,
} from '../invariants/slow-snapshots.ts';
import { isHolder } from '../invariants/waiting-movers.ts';
import { NotModelled } from '../kernel/scheduler.ts';
import { Refusal } from '../kubernetes/objects.ts';
import { ADD_ON, hasAddOn, installAddOn } from '../world/add-on.ts';
import { installDuties } from '../world/add-on-duties.ts';
import { TEAM_OF } from '../world/applications.ts';
import { PRIMARY } from '../world/database.ts';
import { WRITE_FAULTS } from '../world/faults.ts';
import { ADMIN_NAMESPACE, addOnScenarioSpec, install, MOVER_NAMESPACE } from '../world/installation.ts';
import { narrate } from '../world/narration.ts';
import { type Execution, executions, scenarios, unfinished } from '../world/resources.ts';
import { runsWhole } from '../world/truth.ts';
import { RunEnded, World } from '../world/world.ts';
import type { Job, Result } from './job.ts';
import { randomSetup, randomSteps } from './random-steps.ts';

type HasSucceeded = () => boolean;
type Directive = (world: World, words: readonly string[], previous: HasSucceeded | undefined) => unknown;

/** The steps that are not actions. */
const DIRECTIVES: Readonly<Record<string, Directive>> = {
  wait: (world, [seconds]) => {
    if (!(Number(seconds) >= 0)) throw new Error(`"wait ${seconds}" is invalid: give a number of seconds`);
    return world.wait(Number(seconds));
  },
  /** Waits for the running executions, and then briefly for protection. */
  settle: async (world) => {
    await world.wait(3);
    if (world.setup.cutover === 'OnRequest' && !world.objective.isDown) await releaseExecutions(world);
    await world.until(200, () =>
      unfinished(world).every(({ spec, status }) => status?.phase !== 'Running' || spec?.control?.paused),
    );
    await world.until(25, () => troubledApplications(world).length === 0);
  },
  /** `at north:POST:pods 2 kill` kills the operator at the second such write from now. */
  at: (world, [write = '', occurrence, name]) => {
    const fault = WRITE_FAULTS.find((one) => one === name);
    if (fault === undefined)
      throw new Error(`"${name}" is not a fault: use one of ${WRITE_FAULTS.join(', ')}`);
    world.faults.armed = { fault, write, remaining: Number(occurrence) };
  },
  /** `until north:POST:pods 2` waits for the operator's second such write since the last action began. */
  until: async (world, [write, occurrence]) => {
    const count = (): number =>
      world.faults.writes.slice(world.writesBeforeAction).filter((one) => one === write).length;
    for (const end = world.now + 200_000; count() < Number(occurrence); await world.wait(0.02))
      if (world.now > end) throw new Error(`"until ${write} ${occurrence}" did not happen: adapt the steps`);
  },
  /** A fault that still waits for its write stays, so that a sweep reaches the writes after an outage. */
  'end-faults': (world) => world.faults.endActive(),
  'expect-unattended': expectUnattended,
  'expect-rpo': expectRpo,
  /** The next prune runs in the region with this index. */
  'expect-prune-in': async (world, [index]) => {
    const { length } = world.prunedIn;
    await world.until(1500, () => world.prunedIn.length > length);
    const [actual = 'no region'] = world.prunedIn.slice(length);
    world.judge('region-may-delete', actual !== world.regions[Number(index)]?.name && `${actual} has pruned`);
  },
  /** Some captures in the first region, which need no new Pod if its movers wait. */
  'expect-no-new-movers': async (world) => {
    const before = world.faults.writes.length;
    await world.wait(2 * world.rpoSeconds);
    const started = world.faults.writes.slice(before).includes(`${world.regions[0].name}:POST:pods`);
    world.judge('mover-lingers', started && 'a steady capture has started a mover Pod');
  },
  /** Deletes the Pods of an application, whose disks may then be needed on another node. */
  'expect-movers-to-follow': async (world, [application]) => {
    const [source] = world.regions;
    const idle = () =>
      world.waitingMovers.in(source).filter((pod) => world.waitingMovers.isIdle(source, pod));
    const isBetweenCaptures = () =>
      scenarios(world).every(
        ({ status }) => Date.parse(status?.replication?.nextAt ?? '') > world.now + 5000,
      );
    await world.until(2 * world.rpoSeconds, isBetweenCaptures);
    const movers = new Set(idle().map(({ metadata }) => metadata.uid));
    for (const pod of source.api.all('Pod', application)) source.api.remove(pod);
    await world.wait(2);
    const isHeld = idle().some(({ metadata }) => movers.has(metadata.uid) && !metadata.deletionTimestamp);
    world.judge(
      'production-starved',
      (movers.size === 0 || isHeld) && 'no mover has left with its application',
    );
  },
  /** Waits until a mover holds a disk for an application in the second region, and cordons its node. */
  'cordon-holder': async (world) => {
    const { api } = world.regions[1];
    const holder = () => api.all('Pod', MOVER_NAMESPACE).find(isHolder);
    await world.until(100, () => holder() !== undefined, 0.05);
    const node = api.get('Node', '', holder()?.spec.nodeName ?? '');
    if (node === undefined) throw new Error('"cordon-holder" did not happen: adapt the steps');
    api.patch(node, { spec: { unschedulable: true } });
  },
  'expect-attached-start': expectAttachedStart,
  'expect-only-logs': expectOnlyLogs,
  'expect-only-busy-folders': expectOnlyBusyFolders,
  'expect-no-logs': expectNoLogs,
  'expect-copied': async (world) => {
    const uncopied = () =>
      scenarios(world).find(({ metadata: { name }, status }) => {
        const pvcs = world.cluster(status?.activeRegion ?? '').api.all('PersistentVolumeClaim', name);
        return status?.recoveryPoint?.claimsWithData !== pvcs.length;
      });
    await world.until(120, () => uncopied() === undefined);
    const left = uncopied();
    world.judge('not-protected-again', left && `${left.metadata.name} has a PVC without a copy`);
  },
  /** Before the faults end, which would install a missing operator. */
  'expect-green': async (world) => {
    const isGreen = () => scenarios(world).every(({ status }) => status?.phase === 'Protected');
    await world.until(120, isGreen);
    world.judge('not-protected-again', !isGreen() && 'a scenario is not Protected');
  },
  /** With `yes` or `no`: whether the status reports that the active region is fenced. */
  'expect-shown-down': async (world, [answer]) => {
    const isShown = () => scenarios(world).some(({ status }) => status?.fencingState === 'ActiveFenced');
    const isRight = () => isShown() === (answer === 'yes');
    await world.until(30, isRight);
    world.judge('outage-not-shown', !isRight() && `the status ${isShown() ? 'reports' : 'omits'} a fence`);
  },
  /** After `deny-exec` and a capture. */
  'expect-prepared-again': async (world) => {
    const isGreen = () => scenarios(world).every(({ status }) => status?.phase === 'Protected');
    await world.until(120, () => !isGreen());
    world.judge('outage-not-shown', isGreen() && 'a database whose profile may not run is Protected');
    await world.until(200, () => !world.faults.has('exec denied'));
    await world.until(120, isGreen);
    world.judge('not-protected-again', !isGreen() && 'no capture has followed the permission');
  },
  /** A run is too short for the schedule. Waits until the test has started or ended. */
  'scheduled-test': async (world, [key = '']) => {
    const [namespace = '', scenario = ''] = key.split('/');
    const metadata = { namespace, name: 'scheduled', labels: { [SCHEDULED_LABEL]: 'true' } };
    world.objective.api.create({ kind: 'DRExecution', metadata, spec: { scenario, kind: 'Test' } });
    await world.until(60, () => unfinished(world).every(({ status }) => status?.phase === 'Running'), 0.05);
  },
  /** The scheduled test has yielded, and every other execution has succeeded. */
  'expect-postponed': async (world) => {
    await world.until(600, () => unfinished(world).length === 0);
    const wrong = executions(world).find(({ metadata, status }) =>
      metadata.name === 'scheduled'
        ? !status?.conditions?.some(({ reason }) => reason === 'TestPostponed')
        : status?.phase !== 'Succeeded',
    );
    world.judge('human-needed', wrong && `${wrong.metadata.name}: ${wrong.status?.message}`);
  },
  'expect-proven': async (world) => {
    await world.until(600, () => unfinished(world).length === 0);
    const reasons = executions(world).map(
      ({ status }) => status?.conditions?.find(({ type }) => type === 'Complete')?.reason,
    );
    world.judge(
      'not-recovered',
      [...new Set(reasons)].join() !== 'Proven' && `a DR test has not passed: ${reasons.join(', ')}`,
    );
  },
  /** A failover from a source that answers first fences and captures it, which takes a varying time. */
  'until-restoring': async (world) => {
    const isRestoring = ({ status }: Execution): boolean =>
      status?.steps?.some(
        ({ kind, phase }) => (kind === 'Clear' || kind === 'Restore') && phase === 'Running',
      ) === true;
    await world.until(150, () => executions(world).some(isRestoring), 0.05);
  },
  /** A move has started the application in the second region, and has not ended. */
  'until-moved': async (world, [application = '']) => {
    const { api } = world.regions[1];
    const isRunning = (pod: unknown): boolean => textAt(pod, 'status', 'phase') === 'Running';
    await world.until(150, () => api.all('Pod', application).some(isRunning), 0.05);
  },
  /** The clients of `login` are held in the second region, and its members have begun to start. */
  'until-joining': async (world) => {
    const { api } = world.regions[1];
    const isJoining = (): boolean =>
      api.get('Job', 'login', 'antipode-joining-web') !== undefined &&
      api.get('Pod', 'login', PRIMARY) !== undefined;
    await world.until(200, isJoining, 0.05);
    if (!isJoining()) throw new Error('"until-joining" did not happen: adapt the steps');
  },
  /** For a stored sequence whose previous command may be refused in other runs. */
  'expect-success': (world, _, previous) =>
    world.judge('not-recovered', previous?.() !== true && 'the previous step has not succeeded'),
};

/** @returns undefined if the step is not possible now */
async function perform(
  world: World,
  step: string,
  previous?: HasSucceeded,
): Promise<HasSucceeded | undefined> {
  const [name = '', ...words] = step.split(' ');
  const [directive, action] = [DIRECTIVES[name], ACTIONS[name]];
  if (directive === undefined && action === undefined)
    throw new Error(`"${name}" is not a step: see test/simulation/actions for their names`);
  const chosen = action?.choices(world).find(({ label }) => label === words.join(' '));
  world.timeline.note('steps', `STEP ${step}${action && !chosen ? ' (not possible now)' : ''}`);
  if (directive !== undefined) {
    await directive(world, words, previous);
    const { armed } = world.faults;
    return () => name !== 'at' || armed?.remaining === 0;
  }
  if (chosen === undefined) return undefined;
  let outcome: Outcome;
  world.lastActionStartedAt = world.now;
  world.writesBeforeAction = world.faults.writes.length;
  try {
    outcome = await chosen.run();
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    world.timeline.note('steps', `refused: ${error.message}`);
    outcome = false;
  }
  world.lastActionAt = world.now;
  if (name in APPLICATION_ACTIONS) world.lastEditAt = world.now;
  return typeof outcome === 'function' ? outcome : () => outcome !== false;
}

async function setUp(world: World): Promise<void> {
  const { applications, protection, addOn } = world.setup;
  install(world);
  for (const agent of world.agents) agent.install();
  if (addOn !== 'none') {
    for (const region of world.regions.slice(0, addOn === 'prepared' ? 2 : 1))
      installAddOn(region, world.setup.operatorScope === 'namespace');
    if (world.setup.duties === 'routing')
      for (const region of world.regions.filter(hasAddOn)) installDuties(region);
    // Its webhook rejects the Queue until its Pod is ready.
    await world.wait(15);
  }
  for (const application of applications) deployApplication(world, application);
  if (world.setup.key === 'file') await perform(world, 'create-key');
  await world.until(60, () => applications.every((application) => runsWhole(world.regions[0], application)));
  for (const operator of world.operators) operator.start();
  await world.wait(1);
  if (protection === 'none') return;
  const handwritten = { scenarios: applications, both: applications.slice(0, 1), policy: [] }[protection];
  for (const name of handwritten) await perform(world, `create-scenario ${TEAM_OF[name]}/${name}`);
  if (protection !== 'scenarios') await perform(world, `create-policy ${ADMIN_NAMESPACE}/cluster`);
  else if (addOn === 'scenario')
    world.objective.api.create({
      kind: 'DRScenario',
      metadata: { namespace: ADMIN_NAMESPACE, name: ADD_ON },
      spec: addOnScenarioSpec(world.setup),
    });
  if (world.setup.key === 'generated') {
    await world.wait(180);
    await perform(world, 'create-key');
  }
  await expectUnattended(world);
  await perform(world, 'back-up-etcd');
}

/** Replaces the source of random bytes, so only one may run at a time in a process. */
export async function runSequence({ input, detail = 'steps' }: Job): Promise<Result> {
  const setup = typeof input === 'number' ? randomSetup(input) : input.setup;
  const world = new World(setup, detail);
  const bytes = world.dice.fork('bytes');
  crypto.getRandomValues = (array) => {
    const view = new Uint8Array(array.buffer, array.byteOffset, array.byteLength);
    view.set(view.map(() => bytes.between(0, 255)));
    return array;
  };
  const performed: { step: string; firstWrite: number; outcome?: HasSucceeded | undefined }[] = [];
  let writes: readonly string[] = [];
  const script = async (): Promise<void> => {
    narrate(world);
    const stopwatch = monitor(world);
    await setUp(world);
    for (const step of typeof input === 'number' ? randomSteps(input, world) : input.steps) {
      const entry: (typeof performed)[number] = {
        step,
        firstWrite: world.faults.writes.length,
        outcome: () => false,
      };
      performed.push(entry);
      entry.outcome = await perform(world, step, performed.at(-2)?.outcome);
    }
    writes = [...world.faults.writes];
    world.timeline.note('steps', 'STEP all faults end');
    for (const reverse of world.placement.reversals.toReversed()) reverse();
    if (setup.addOn === 'missing') installAddOn(world.regions[1]);
    await expectProtection(world);
    for (const scenario of scenarios(world))
      for (const oldest of usablePoints(world, scenario).slice(0, 1))
        await readHistory(world, scenario, oldest, 'download');
    await expectNoLeaks(world);
    await world.wait(10);
    await world.until(900, () => !stopwatch.isRunning);
  };
  const onRejection = (error: unknown): void =>
    world.violate(
      'unexpected-error',
      `unhandled rejection: ${error instanceof Error ? error.stack : String(error)}`,
    );
  process.on('unhandledRejection', onRejection);
  try {
    await world.scheduler.run(script);
  } catch (error) {
    if (error instanceof NotModelled) world.violate('not-modelled', error.message);
    else if (!(error instanceof RunEnded))
      world.violate('unexpected-error', error instanceof Error ? String(error.stack) : String(error));
  } finally {
    process.off('unhandledRejection', onRejection);
  }
  return {
    sequence: { setup, steps: performed.map(({ step }) => step) },
    steps: performed.map(({ outcome, firstWrite }) => ({
      outcome: outcome === undefined ? 'impossible' : outcome() ? 'succeeded' : 'failed',
      firstWrite,
    })),
    violations: world.violations,
    judged: world.judged,
    writes,
    timeline: world.timeline.lines,
    digest: world.timeline.digest(),
  };
}
