/** `antipode doctor`: checks a whole installation and suggests fixes. Read-only. */

import { counted } from '../../domain/base/first-few.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { readFacts } from '../connection/read-overview.ts';
import {
  type AddCommand,
  type AnswerOptions,
  operatorNamespaceOption,
  outputOption,
  withClusterOptions,
  withUncheckedObjective,
} from '../connection/with-objective.ts';
import { type CliContext, styleOf } from '../context.ts';
import { done, type Outcome, problem } from '../output/outcome.ts';
import { json } from '../output/table.ts';
import { type BundleOptions, saveBundle } from './bundle.ts';
import { checkCrds } from './crds.ts';
import { countErrors, type Finding, findingsText, runCheck, withoutCredentials } from './finding.ts';
import { checkClock, checkNotifications, checkOperators, checkVersion } from './operator.ts';
import { checkRecoveryKey } from './recovery-key.ts';
import { checkRegions, checkScenarios } from './regions.ts';

interface DoctorOptions extends AnswerOptions, BundleOptions {
  readonly key?: string;
}

export const addDoctorCommand: AddCommand = (program, cli, ended) => {
  withClusterOptions(
    program.command('doctor').description('Check the installation and suggest fixes; changes nothing'),
  )
    .addOption(outputOption())
    .addOption(operatorNamespaceOption())
    .option('--key <file>', 'also check that this copy of the recovery key matches the installed one')
    .option(
      '--bundle [file]',
      'also save status, Events and logs for a bug report, without secrets (default: antipode-bundle-TIME.json)',
    )
    .option('-n, --namespace <name>', 'with --bundle, the namespace whose resources to save (default: all)')
    .action(async (options: DoctorOptions) => {
      const examine = async (objective: Cluster, namespace: string): Promise<Outcome> => {
        const check = () => examineAll(objective, { ...options, namespace }, cli);
        const isSaved = options.bundle !== undefined;
        const findings = (await (isSaved ? runCheck('objective cluster', check) : check())).map(
          redactFinding,
        );
        const text = options.output === 'json' ? json({ findings }) : findingsText(findings, styleOf(cli));
        const saved = isSaved ? await saveBundle(objective, findings, namespace, options, cli) : undefined;
        if (saved?.kind === 'problem') return { ...saved, text };
        const notes = saved?.notes ?? [];
        const wrong = countErrors(findings);
        return wrong === 0
          ? done(text, notes)
          : { ...problem(`found ${counted(wrong, 'error')}`), text, notes };
      };
      ended(await withUncheckedObjective(options, cli, examine));
    });
};

/** @throws KubeError if the cluster is unreachable */
async function examineAll(
  objective: Cluster,
  options: DoctorOptions,
  cli: CliContext,
): Promise<readonly Finding[]> {
  const { operatorNamespace: namespace, key } = options;
  const { clock, signal } = cli;
  // Report an unreachable cluster once instead of once per check.
  await objective.raw('/version', signal);
  const operators = await checkOperators(objective, options, cli);
  const down = operators.filter(({ state, about }) => state === 'Wrong' && about !== 'clocks');
  const findings = await Promise.all([
    runCheck('versions', () => checkVersion(objective, namespace, signal)),
    runCheck('definitions', () => checkCrds(objective, signal)),
    Promise.resolve(operators.filter((one) => !down.includes(one))),
    runCheck('clocks', () => checkClock(objective, clock, signal)),
    runCheck('recovery key', () => checkRecoveryKey(objective, namespace, key, cli)),
    runCheck('regions and scenarios', async () => {
      const { value, notes } = await readFacts(objective, { namespace: undefined }, signal);
      const regions = checkRegions(value.regions);
      const notifications = () => checkNotifications(objective, namespace, value.scenarios, signal);
      return [
        ...notes.map((message): Finding => ({ state: 'Unknown', about: 'reading', message })),
        ...(value.regions.length === 0 && notes.length > 0 ? [] : regions),
        ...checkScenarios({ ...value, now: clock.now() }),
        ...(await runCheck('notifications', notifications)),
      ].map((one) => (down.length > 0 ? asLastReported(one) : one));
    }),
  ]);
  return [...down, ...findings.flat()];
}

/** A status keeps its last value while no operator updates it. */
function asLastReported(finding: Finding): Finding {
  const message = `an operator is down, so this may be out of date: ${finding.message}`;
  return finding.state === 'Good' ? { ...finding, state: 'Unknown', message } : finding;
}

const redactFinding = (finding: Finding): Finding => ({
  ...finding,
  message: withoutCredentials(finding.message),
  ...(finding.remedy === undefined ? {} : { remedy: withoutCredentials(finding.remedy) }),
});
