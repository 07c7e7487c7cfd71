/** Shows the data loss and risks of a failover, and asks for confirmation. */

import { describeLossFully } from '../../domain/executions/protection/loss.ts';
import { type ScenarioFacts } from '../../domain/records/scenario/facts.ts';
import { dependencyWarnings } from '../../domain/records/scenario/order.ts';
import { describePrediction, predict } from '../../domain/views/overview/prediction.ts';
import {
  expectedRefusal,
  type FailoverPreview,
  failoverNotes,
  failoverWarnings,
  previewFailover,
} from '../../domain/views/overview/previews.ts';
import type { CliContext } from '../context.ts';
import { span } from '../output/durations.ts';
import { type Outcome, problem } from '../output/outcome.ts';
import { announcement, promptForName, type YesOption } from './confirm.ts';
import { progressPrinter, type StartOptions } from './start-execution.ts';

/** @returns the outcome if the user declined, or undefined to proceed */
export async function confirmFailover(
  facts: ScenarioFacts,
  options: StartOptions & YesOption,
  cli: CliContext,
): Promise<Outcome | undefined> {
  const { name } = facts.scenario;
  const recoveryPoint = options.point ?? 'latest';
  const preview = previewFailover(facts, recoveryPoint);
  const { from, to } = preview;
  const refusal = expectedRefusal(facts, { ...options, kind: 'Failover', recoveryPoint });
  if (refusal?.rule === 'MuchVanished' || refusal?.rule === 'VolumeDataMissing')
    return problem(`${name} cannot fail over: ${refusal.message}`);
  const prediction = predict(facts, { ...options, kind: 'Failover', recoveryPoint });
  const isPredicted = refusal === undefined && preview.point !== undefined;
  const lines = [
    `recovery point: ${preview.point ?? preview.noPoint}`,
    ...(preview.loss === undefined ? [] : [`data loss: ${describeLossFully(preview.loss, span)}`]),
    ...(isPredicted ? [`prediction: ${describePrediction(prediction)}`] : []),
    ...failoverWarnings(facts, preview).map((warning) => `warning: ${warning}`),
    ...failoverNotes(facts).map((note) => `note: ${note}`),
    `source: ${describeSource(preview, recoveryPoint === 'latest')}`,
    ...dependencyWarnings(facts.scenario),
    // The cause may be gone by the time the user confirms, so the operator decides.
    ...(refusal === undefined ? [] : [`expected to be refused: ${refusal.message}`]),
  ];
  progressPrinter(options.output, cli)(announcement(`Failover of ${name} from ${from} to ${to}`, lines));
  return promptForName(name, 'fail over', options, cli);
}

function describeSource({ from, source, closes }: FailoverPreview, isLatest: boolean): string {
  if (source === 'Left')
    return 'the scenario has already failed over; only an unsuccessful failover can be repeated';
  const state = `${from} ${{ Serves: 'is still serving', Lost: 'is down', Unknown: 'may still be serving' }[source]}`;
  if (closes !== true)
    return `${state}. It will NOT be fenced until Antipode has the permission, so both regions can run the application, and new writes in ${from} are lost (split-brain risk)`;
  const capture = isLatest ? ', and a final capture of up to a minute replaces this recovery point' : '';
  return `${state}. If it answers, it is fenced first${capture}. Otherwise it is fenced as soon as it is reachable`;
}
