/** `antipode notify test`: asks the operator to send a test message, and prints each receiver's answer. */

import {
  TEST_ANNOTATION,
  type TestAnswer,
  type TestRequest,
  testResultKey,
  testResultOf,
} from '../../api/v1alpha1/notification-test.ts';
import { seconds, toRfc3339 } from '../../domain/base/time.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import type { Key } from '../../system/kube/controller/reconciler.ts';
import { CONFIG_MAPS, REGIONS, SCENARIOS } from '../../system/kube/resource-types.ts';
import { noScenario } from '../connection/find-namespace.ts';
import { livenessMonitor } from '../connection/liveness.ts';
import type { ScenarioKey } from '../connection/read-scenario.ts';
import {
  type AddCommand,
  type AnswerOptions,
  operatorNamespaceOption,
  withAnswerOptions,
  withObjective,
} from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import { done, type Outcome, problem } from '../output/outcome.ts';
import { json, line, table } from '../output/table.ts';

const WAIT_SECONDS = 60;

interface TestOptions extends AnswerOptions {
  readonly receiver?: string;
  readonly operatorNamespace: string;
}

export const addNotifyCommand: AddCommand = (program, cli, ended) => {
  const notify = program.command('notify').description('Check the notification receivers');
  withAnswerOptions(notify.command('test'))
    .description(
      "Have the operator send a test message, and print each receiver's answer. May page the on-call",
    )
    .argument('[scenario]', 'name of the DRScenario whose receivers to test (default: the default receivers)')
    .option('--receiver <name>', 'test only this receiver')
    .addOption(operatorNamespaceOption())
    .action(async (name: string | undefined, options: TestOptions) => {
      const use = (objective: Cluster, namespace: string) =>
        runTest(objective, name === undefined ? undefined : { namespace, name }, options, cli);
      ended(await withObjective(options, cli, use, { patch: name === undefined ? REGIONS : SCENARIOS }));
    });
};

/** @throws KubeError */
async function runTest(
  objective: Cluster,
  scenario: ScenarioKey | undefined,
  options: TestOptions,
  cli: CliContext,
): Promise<Outcome> {
  const target = await annotationTarget(objective, scenario, cli.signal);
  if ('kind' in target) return target;
  const now = cli.clock.now();
  const id = `${now.toString(36)}${Math.floor(cli.random() * 2 ** 32).toString(36)}`;
  const request: TestRequest = { id, at: toRfc3339(now), receiver: options.receiver };
  const annotate = (value: string | null, signal: AbortSignal) => {
    const patch = { metadata: { annotations: { [TEST_ANNOTATION]: value } } };
    return objective.mergePatch(scenario === undefined ? REGIONS : SCENARIOS, target, patch, signal);
  };
  const place = testResultKey(scenario, options.operatorNamespace);
  const read = async () => testResultOf(await objective.get(CONFIG_MAPS, place, cli.signal));
  // Fails before anyone is paged if the user may not read the result.
  await read();
  await annotate(JSON.stringify(request), cli.signal);
  const monitor = livenessMonitor(objective, { ...options, ...scenario }, cli);
  try {
    for (let waited = 0; waited < WAIT_SECONDS; waited += 1) {
      await cli.clock.sleep(seconds(1), cli.signal);
      const result = await read();
      if (result?.id === id && result.answers !== undefined)
        return outcomeOf(result.answers, scenario, options);
      await monitor();
    }
  } finally {
    // Also after an interrupt, so that an operator that starts later does not send the message.
    await annotate(null, new AbortController().signal);
  }
  return problem(
    `the operator published no result in ConfigMap ${place.namespace}/${place.name} within ${WAIT_SECONDS} seconds. It may be down, outdated or in another namespace, another test may have replaced this one, or this computer's clock may be wrong. Run: ${cli.name} doctor`,
  );
}

/** The default receivers have no resource. They get every region's events, so any RegionHealth carries their request. */
async function annotationTarget(
  objective: Cluster,
  scenario: ScenarioKey | undefined,
  signal: AbortSignal,
): Promise<Key | Outcome> {
  if (scenario !== undefined)
    return (await objective.get(SCENARIOS, scenario, signal)) === undefined ? noScenario(scenario) : scenario;
  const [region] = (await objective.list(REGIONS, {}, signal)).items;
  return region === undefined
    ? problem(
        'there is no RegionHealth, which is needed to pass the request to the operator: add a region first',
      )
    : { name: region.metadata.name };
}

function outcomeOf(
  answers: readonly TestAnswer[],
  scenario: ScenarioKey | undefined,
  { receiver, output }: TestOptions,
): Outcome {
  if (answers.length === 0) {
    const where =
      scenario === undefined
        ? 'the chart value notify'
        : 'spec.notify, or the chart value notify if that is absent';
    return problem(
      `there is no receiver${receiver === undefined ? '' : ` named ${receiver}`}, so nothing was sent: check ${where}`,
    );
  }
  const rows = answers.map((one) =>
    [one.receiver, one.format, one.accepted ? 'accepted' : 'FAILED', one.answer].map(line),
  );
  const text =
    output === 'json'
      ? json({ answers })
      : `${table([['RECEIVER', 'FORMAT', 'RESULT', 'ANSWER'], ...rows]).join('\n')}\n`;
  const failed = answers.filter(({ accepted }) => !accepted).map((one) => one.receiver);
  if (failed.length === 0) return done(text);
  const message = `the test message was not accepted by ${failed.join(', ')}, so real notifications would fail too. Fix the cause and run this command again`;
  return { kind: 'problem', message, text };
}
