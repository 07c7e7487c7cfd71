/** `antipode open`: a person says where an application is to run. It annotates the scenario; the operator does the rest. */
import { RUNS_IN_ANNOTATION } from '../api/v1alpha1/placement.ts';
import { type ExecutionView, executionsOf } from '../controllers/executions.ts';
import { findCondition } from '../domain/conditions.ts';
import { hasEnded } from '../domain/execution/ended.ts';
import { moves } from '../domain/execution/move-kinds.ts';
import { nextEpoch } from '../domain/fencing/epochs.ts';
import { aimOf, newestOf } from '../domain/fencing/placement.ts';
import type { Cluster } from '../kube/cluster.ts';
import { announcement, askFor, type Consent, withConsent } from './confirm.ts';
import { type Outcome, problem } from './outcome.ts';
import { readScenario, SCENARIOS, type Scenario, type ScenarioKey } from './read-scenario.ts';
import { teller } from './start-execution.ts';
import type { Surroundings } from './surroundings.ts';
import { json } from './terminal-escape.ts';
import { type AddCommand, type AnswerOptions, withAnswerOptions, withObjective } from './with-objective.ts';

type OpenOptions = AnswerOptions & Consent;

export const addOpenCommand: AddCommand = (program, around, ended) => {
  withConsent(withAnswerOptions(program.command('open')), 'open a region', around)
    .description('say where a scenario is to run, and have its other region closed; copies nothing')
    .argument('<scenario>', 'name of the DRScenario')
    .argument('<region>', 'where it is to run')
    .action(async (name: string, region: string, options: OpenOptions) => {
      const use = (objective: Cluster, namespace: string) =>
        open(objective, { namespace, name }, region, options, around);
      ended(await withObjective(options, around, use, { patch: SCENARIOS }));
    });
};

/** @throws KubeError */
async function open(
  objective: Cluster,
  key: ScenarioKey,
  region: string,
  options: OpenOptions,
  around: Surroundings,
): Promise<Outcome> {
  const { name, namespace } = key;
  const opening = await readOpening(objective, key, region, around.signal);
  if (opening.kind === 'problem') return opening;
  const { epoch, course } = opening;
  teller(options.output, around)(announcement(`${name} is to run in ${region}`, course));
  const declined = await askFor(name, `open ${region}`, options, around);
  if (declined !== undefined) return declined;
  // People take their time, and the operator passes over a word that is older than the last move.
  const since = await readOpening(objective, key, region, around.signal);
  if (since.kind === 'problem') return since;
  if (since.epoch !== epoch) return problem(`nothing was done: ${name} was moved meanwhile`);
  const annotations = { [RUNS_IN_ANNOTATION]: `${region}@${epoch}` };
  await objective.mergePatch(SCENARIOS, key, { metadata: { annotations } }, around.signal);
  const text =
    options.output === 'json'
      ? json({ scenario: key, region, epoch })
      : `Requested. How far it is: ${around.name} status ${name} -n ${namespace}\n`;
  return { kind: 'done', text, notes: [] };
}

type Opening =
  | { readonly kind: 'possible'; readonly epoch: number; readonly course: readonly string[] }
  | ReturnType<typeof problem>;

/** @throws KubeError */
async function readOpening(
  objective: Cluster,
  key: ScenarioKey,
  region: string,
  signal: AbortSignal,
): Promise<Opening> {
  const { name, namespace } = key;
  const scenario = await readScenario(objective, key, signal);
  if (scenario === undefined)
    return problem(`there is no DRScenario ${namespace}/${name}: choose its namespace with -n`);
  const executions = await executionsOf(key, objective, signal);
  const running = executions.find((one) => moves(one.spec.kind) && !hasEnded(one));
  if (running !== undefined)
    return problem(`${running.spec.kind} ${running.name} of ${name} is not over: wait for it, or cancel it`);
  const regions = regionsOfLastMove(scenario, executions);
  if (regions.length === 0)
    return problem(
      `no move of ${name} is known, so no region of it is closed: a switchover or failover moves it`,
    );
  if (!regions.includes(region))
    return problem(`${region} is no region of ${name}: choose ${regions.join(' or ')}`);
  const { placement, gates = [], conditions = [] } = scenario.status;
  const other = regions.filter((one) => one !== region).join(' and ');
  const closable = findCondition(conditions, 'Closable');
  return {
    kind: 'possible',
    epoch: nextEpoch([placement, ...gates, ...executions.map(({ status }) => status.plan?.move)]),
    course: [
      closable?.status === 'False'
        ? `${other} may NOT get closed, so stop the application there by hand: ${closable.message}`
        : `${other} is closed as soon as it answers: the application's Pods there end`,
      `${region} is opened, with the data that it has`,
      'no data is copied, and no name is moved',
    ],
  };
}

/** Empty when there was none. After the loss of the objective cluster only gates tell of it. */
function regionsOfLastMove(
  { object, status }: Scenario,
  executions: readonly ExecutionView[],
): readonly string[] {
  const { placement, gates = [] } = status;
  const aims = executions.filter((one) => one.status.plan?.scenarioUid === object.metadata.uid).map(aimOf);
  const last = newestOf([placement, ...aims].filter((one) => one?.left !== undefined));
  if (last?.left !== undefined) return [last.active.region, last.left.region];
  return gates.some(({ state }) => state !== undefined) ? gates.map(({ region }) => region) : [];
}
