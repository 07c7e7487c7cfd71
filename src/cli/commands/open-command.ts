/** `antipode open`: chooses the active region manually. It annotates the scenario, and the operator updates the fences. */
import { RUNS_IN_ANNOTATION } from '../../api/v1alpha1/placement.ts';
import { executionsOf } from '../../controllers/executions.ts';
import {
  activationConsequences,
  activationRefusal,
  previewActivation,
} from '../../domain/views/overview/activation-preview.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { SCENARIOS } from '../../system/kube/resource-types.ts';
import { noScenario } from '../connection/find-namespace.ts';
import { readScenario, type ScenarioKey } from '../connection/read-scenario.ts';
import {
  type AddCommand,
  type AnswerOptions,
  withAnswerOptions,
  withObjective,
} from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import { done, type Outcome, type Problem, problem } from '../output/outcome.ts';
import { json } from '../output/table.ts';
import { announceAndConfirm, withYesOption, type YesOption } from './confirm.ts';

type OpenOptions = AnswerOptions & YesOption;

export const addOpenCommand: AddCommand = (program, cli, ended) => {
  withYesOption(withAnswerOptions(program.command('open')), 'open a region', cli)
    .description('Make REGION the active region and fence the other one. Does not copy data or change DNS')
    .argument('<scenario>', 'name of the DRScenario')
    .argument('<region>', 'the region to activate')
    .action(async (name: string, region: string, options: OpenOptions) => {
      const use = (objective: Cluster, namespace: string) =>
        open(objective, { namespace, name }, region, options, cli);
      ended(await withObjective(options, cli, use, { patch: SCENARIOS }));
    });
};

/** @throws KubeError */
async function open(
  objective: Cluster,
  key: ScenarioKey,
  region: string,
  options: OpenOptions,
  cli: CliContext,
): Promise<Outcome> {
  const { name, namespace } = key;
  const opening = await readOpening(objective, key, region, cli.signal);
  if (opening.kind === 'problem') return opening;
  const { epoch, course } = opening;
  const title = `Activate ${region} for ${name}`;
  const declined = await announceAndConfirm(title, course, [name, `activate ${region}`], options, cli);
  if (declined !== undefined) return declined;
  // The prompt may have been open for a while, and the operator ignores a request with an outdated epoch.
  const since = await readOpening(objective, key, region, cli.signal);
  if (since.kind === 'problem') return since;
  if (since.epoch !== epoch)
    return problem(`the active region of ${name} changed in the meantime. Nothing was changed`);
  const annotations = { [RUNS_IN_ANNOTATION]: `${region}@${epoch}` };
  await objective.mergePatch(SCENARIOS, key, { metadata: { annotations } }, cli.signal);
  const text =
    options.output === 'json'
      ? json({ scenario: key, region, epoch })
      : `Requested. Check progress with: ${cli.name} status ${name} -n ${namespace}\n`;
  return done(text);
}

type Opening =
  { readonly kind: 'possible'; readonly epoch: number; readonly course: readonly string[] } | Problem;

/** @throws KubeError */
async function readOpening(
  objective: Cluster,
  key: ScenarioKey,
  region: string,
  signal: AbortSignal,
): Promise<Opening> {
  const { name } = key;
  const scenario = await readScenario(objective, key, signal);
  if (scenario === undefined) return noScenario(key);
  const executions = await executionsOf(key, objective, signal);
  const current = { uid: scenario.object.metadata.uid, status: scenario.status };
  const preview = previewActivation(current, executions);
  const { regions, epoch, blocker } = preview;
  if (blocker !== undefined) return problem(blocker);
  if (regions.length === 0)
    return problem(
      `${name} has never changed regions, so no region is fenced. Use switchover or failover to move it`,
    );
  if (!regions.includes(region))
    return problem(`${region} is not a region of ${name}: choose ${regions.join(' or ')}`);
  const refusal = activationRefusal(current, executions, region);
  if (refusal !== undefined) return problem(refusal);
  return { kind: 'possible', epoch, course: activationConsequences(current, preview, region) };
}
