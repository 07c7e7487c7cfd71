/** `antipode doctor`: looks at a whole installation, and says what to do about what is not well. Changes nothing. */
import { counted } from '../../domain/counted.ts';
import type { Style } from '../../domain/graph/render/style.ts';
import type { Cluster } from '../../kube/cluster.ts';
import { type Outcome, problem } from '../outcome.ts';
import { readFacts } from '../read-overview.ts';
import { type Surroundings, styleOf } from '../surroundings.ts';
import { json, line } from '../terminal-escape.ts';
import {
  type AddCommand,
  type AnswerOptions,
  operatorNamespaceOption,
  outputOption,
  withClusterOptions,
  withObjective,
} from '../with-objective.ts';
import { checkDefinitions } from './definitions.ts';
import { type Finding, unlessRefused, withoutCredentials } from './finding.ts';
import { checkClock, checkLeader, checkVersion } from './operator.ts';
import { checkRegions } from './regions.ts';
import { checkScenarios } from './scenarios.ts';

interface DoctorOptions extends AnswerOptions {
  readonly operatorNamespace: string;
}

export const addDoctorCommand: AddCommand = (program, around, ended) => {
  withClusterOptions(
    program
      .command('doctor')
      .description('look at the whole installation, and say what to do; changes nothing'),
  )
    .addOption(outputOption())
    .addOption(operatorNamespaceOption())
    .action(async (options: DoctorOptions) => {
      const examine = async (objective: Cluster): Promise<Outcome> => {
        const findings = (await examineAll(objective, options.operatorNamespace, around)).map(fitForTickets);
        const text = options.output === 'json' ? json({ findings }) : textOf(findings, styleOf(around));
        const wrong = findings.filter(({ state }) => state === 'Wrong').length;
        return wrong === 0
          ? { kind: 'done', text, notes: [] }
          : { ...problem(`${counted(wrong, 'finding')} to be put right`), text };
      };
      ended(await withObjective(options, around, examine));
    });
};

/** @throws KubeError when the cluster cannot be asked at all */
async function examineAll(
  objective: Cluster,
  namespace: string,
  { clock, signal }: Surroundings,
): Promise<readonly Finding[]> {
  // Whoever cannot reach the cluster is to hear that once.
  await objective.raw('/version', signal);
  const findings = await Promise.all([
    unlessRefused('versions', () => checkVersion(objective, namespace, signal)),
    unlessRefused('definitions', () => checkDefinitions(objective, signal)),
    unlessRefused('operator', () => checkLeader(objective, namespace, clock, signal)),
    unlessRefused('clocks', () => checkClock(objective, clock, signal)),
    unlessRefused('regions and scenarios', async () => {
      const { value, notes } = await readFacts(objective, { namespace: undefined }, signal);
      return [
        ...notes.map((message): Finding => ({ state: 'Unknown', about: 'reading', message })),
        ...(value.regions.length === 0 && notes.length > 0 ? [] : checkRegions(value.regions)),
        ...checkScenarios(value.scenarios),
      ];
    }),
  ]);
  return findings.flat();
}

const fitForTickets = (finding: Finding): Finding => ({
  ...finding,
  message: withoutCredentials(finding.message),
  ...(finding.remedy === undefined ? {} : { remedy: withoutCredentials(finding.remedy) }),
});

const WORDS: Readonly<Record<Finding['state'], string>> = {
  Good: 'ok     ',
  Look: 'look   ',
  Wrong: 'WRONG  ',
  Unknown: '?      ',
};

function textOf(findings: readonly Finding[], style: Style): string {
  const paint = {
    Good: (text: string) => text,
    Look: style.warning,
    Wrong: style.bad,
    Unknown: style.warning,
  };
  return findings
    .flatMap(({ state, about, message, remedy }) => [
      `${paint[state](WORDS[state])}${line(about)}: ${line(message)}\n`,
      ...(remedy === undefined ? [] : [`       to do: ${line(remedy)}\n`]),
    ])
    .join('');
}
