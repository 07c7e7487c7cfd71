/** `antipode status`: shows the state of regions and scenarios, and what needs attention. */
import type { Liveness } from '../../domain/executions/liveness/liveness.ts';
import { groupByCause } from '../../domain/views/overview/causes.ts';
import { assessAll, overviewOf, type ScenarioLine } from '../../domain/views/overview/overview.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { noScenario } from '../connection/find-namespace.ts';
import { livenessNotes, readLiveness, staleBanner } from '../connection/liveness.ts';
import { readFacts, readGroups } from '../connection/read-overview.ts';
import {
  type AddCommand,
  type AnswerOptions,
  withAnswerOptions,
  withUncheckedObjective,
} from '../connection/with-objective.ts';
import { type CliContext, styleOf } from '../context.ts';
import { done, type Outcome } from '../output/outcome.ts';
import { detailText, listText, overviewText } from '../output/status-text.ts';
import { json } from '../output/table.ts';
import { watch } from '../output/watch.ts';
import { detailOf } from './scenario-detail.ts';

interface StatusOptions extends AnswerOptions {
  readonly allNamespaces?: true;
  readonly watch?: true;
  readonly list?: true;
}

export const addStatusCommand: AddCommand = (program, cli, ended) => {
  withAnswerOptions(
    program
      .command('status')
      .description('Show the state of regions and scenarios, most urgent first')
      .argument('[scenario]', 'show only this scenario, with details'),
  )
    .option('-A, --all-namespaces', 'scenarios of all namespaces')
    .option('--list', 'every scenario with its own advice, instead of grouping them by cause')
    .option('-w, --watch', 'refresh until interrupted')
    .action(async (name: string | undefined, options: StatusOptions) => {
      ended(
        await withUncheckedObjective(options, cli, (objective, namespace) => {
          const render = () => showWithLiveness(objective, { namespace, name }, options, cli);
          return options.watch === true ? watch(render, cli) : render();
        }),
      );
    });
};

/** The warning is part of the text, so that it reaches a pager, a file and each frame of --watch. @throws KubeError */
async function showWithLiveness(
  objective: Cluster,
  selected: { readonly namespace: string; readonly name: string | undefined },
  options: StatusOptions,
  cli: CliContext,
): Promise<Outcome> {
  const read = await readLiveness(objective, options.allNamespaces ? {} : selected, cli);
  const shown = await show(objective, selected, options, cli, read.liveness);
  if (shown.kind === 'problem') return shown;
  const outcome = { ...shown, notes: [...livenessNotes(read), ...shown.notes] };
  const banner = staleBanner(read.liveness, cli.name);
  if (banner !== '' && options.output === 'text')
    return { ...outcome, text: `${styleOf(cli).bad(banner.trimEnd())}\nLast reported state:\n${shown.text}` };
  // --watch prints notes on stdout, where they would break the JSON.
  if (options.output === 'json' && options.watch === true) return shown;
  cli.stderr(banner);
  return outcome;
}

/** @throws KubeError */
async function show(
  objective: Cluster,
  { namespace, name }: { readonly namespace: string; readonly name: string | undefined },
  { output, allNamespaces, list }: StatusOptions,
  cli: CliContext,
  liveness: Liveness,
): Promise<Outcome> {
  const isAll = allNamespaces === true && name === undefined;
  const selection = { namespace: isAll ? undefined : namespace, name };
  const { value, notes } = await readFacts(objective, selection, cli.signal);
  const now = cli.clock.now();
  const facts = { ...value, now };
  const renderOptions = { style: styleOf(cli), now, program: cli.name };
  if (name === undefined) {
    const overview = overviewOf(facts);
    if (output === 'text' && list !== true) {
      const groups = await readGroups(objective, facts.executions, cli.signal);
      const executions = [...facts.executions, ...groups.value];
      const causes = groupByCause(assessAll(facts), { ...facts, executions });
      return done(overviewText(overview, causes, renderOptions), [...notes, ...groups.notes]);
    }
    return done(
      output === 'json'
        ? json({ liveness, ...overview, scenarios: overview.scenarios.map(forJson) })
        : listText(overview, renderOptions),
      notes,
    );
  }
  const scenario = facts.scenarios.find((one) => one.name === name);
  if (scenario === undefined) return { ...noScenario({ namespace, name }), notes };
  const detail = detailOf(scenario, facts);
  return done(
    output === 'json'
      ? json({ liveness, ...detail, scenario: forJson(detail.scenario) })
      : detailText(detail, renderOptions),
    notes,
  );
}

/** `label` is a second name of `state`. */
const forJson = (line: ScenarioLine) => ({ ...line, label: line.state });
