/** `antipode status`: how well everything is protected now, and what needs somebody. */
import { overviewOf } from '../domain/overview/overview.ts';
import type { Cluster } from '../kube/cluster.ts';
import { type Outcome, problem } from './outcome.ts';
import { readFacts } from './read-overview.ts';
import { detailOf } from './scenario-detail.ts';
import { detailText, overviewText } from './status-text.ts';
import { type Surroundings, styleOf } from './surroundings.ts';
import { json } from './terminal-escape.ts';
import { watch } from './watch.ts';
import { type AddCommand, type AnswerOptions, withAnswerOptions, withObjective } from './with-objective.ts';

interface StatusOptions extends AnswerOptions {
  readonly allNamespaces?: true;
  readonly watch?: true;
}

export const addStatusCommand: AddCommand = (program, around, ended) => {
  withAnswerOptions(
    program
      .command('status')
      .description('say how well everything is protected now, those that need somebody first')
      .argument('[scenario]', 'only this one, with all that is not well'),
  )
    .option('-A, --all-namespaces', 'scenarios of all namespaces')
    .option('-w, --watch', 'keep it up to date until interrupted')
    .action(async (name: string | undefined, options: StatusOptions) => {
      ended(
        await withObjective(options, around, (objective, namespace) => {
          const look = () => show(objective, { namespace, name }, options, around);
          return options.watch === true ? watch(look, around) : look();
        }),
      );
    });
};

/** @throws KubeError */
async function show(
  objective: Cluster,
  { namespace, name }: { readonly namespace: string; readonly name: string | undefined },
  { output, allNamespaces }: StatusOptions,
  around: Surroundings,
): Promise<Outcome> {
  const isAll = allNamespaces === true && name === undefined;
  const { value, notes } = await readFacts(
    objective,
    { namespace: isAll ? undefined : namespace, name },
    around.signal,
  );
  const now = around.clock.now();
  const facts = { ...value, now };
  const shown = { style: styleOf(around), now, program: around.name };
  if (name === undefined) {
    const overview = overviewOf(facts);
    return { kind: 'done', text: output === 'json' ? json(overview) : overviewText(overview, shown), notes };
  }
  const scenario = facts.scenarios.find((one) => one.name === name);
  if (scenario === undefined)
    return {
      ...problem(
        `there is no DRScenario ${namespace}/${name}: see ${around.name} status -A, and choose its namespace with -n`,
      ),
      notes,
    };
  const detail = detailOf(scenario, facts);
  return { kind: 'done', text: output === 'json' ? json(detail) : detailText(detail, shown), notes };
}
