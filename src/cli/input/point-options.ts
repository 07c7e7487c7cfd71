/** `--point` and `--at`: the options that choose a recovery point. */

import { Option } from 'commander';
import { objectName } from '../../api/v1alpha1/common.ts';
import type { PointStatus } from '../../api/v1alpha1/dr-scenario-points.ts';
import { type Instant, toRfc3339 } from '../../domain/base/time.ts';
import { isIntact } from '../../domain/data/points/point-data.ts';
import { lastPointUpTo } from '../../domain/executions/admission/choose-point.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { unlessForbidden } from '../../system/kube/requests.ts';
import { EXECUTIONS } from '../../system/kube/resource-types.ts';
import { noScenario } from '../connection/find-namespace.ts';
import { executionOf } from '../connection/read-overview.ts';
import { readScenario, type ScenarioKey } from '../connection/read-scenario.ts';
import type { CliContext } from '../context.ts';
import { type Outcome, problem } from '../output/outcome.ts';
import { line } from '../output/table.ts';
import { parseTime } from './parse-time.ts';

export interface PointOptions {
  readonly point?: string;
  readonly at?: Instant;
}

export const atOption = ({ clock }: CliContext): Option =>
  new Option(
    '--at <time>',
    'use the last recovery point up to this time, e.g. "2h ago" or "2026-03-01 14:30"',
  )
    .conflicts('point')
    .argParser((text) => parseTime(text, clock.now()));

/** Prints which point it has chosen. @returns its name */
export function pointAt(
  at: Instant,
  usable: readonly Pick<PointStatus, 'name' | 'sequence' | 'capturedAt'>[],
  { stderr }: Pick<CliContext, 'stderr'>,
): string | Outcome {
  const choice = lastPointUpTo(at, usable);
  if (choice.kind === 'none') return problem(choice.message);
  const chosen = choice.point;
  stderr(
    `${line(`The last recovery point up to ${toRfc3339(at)} is ${chosen.name}, from ${chosen.capturedAt}.`)}\n`,
  );
  return chosen.name;
}

/** Resolves a time, or the name of a Capture, to the name of a recovery point. @throws KubeError */
export async function resolvePoint(
  { point, at }: PointOptions,
  scenario: ScenarioKey,
  objective: Cluster,
  cli: CliContext,
): Promise<string | undefined | Outcome> {
  if (at !== undefined) {
    const found = await readScenario(objective, scenario, cli.signal);
    return found === undefined
      ? noScenario(scenario)
      : pointAt(at, found.status.recoveryPoints?.filter(isIntact) ?? [], cli);
  }
  if (point === undefined || point === 'latest' || !objectName.safeParse(point).success) return point;
  // Naming a point needs no permission to read executions.
  const read = objective.get(EXECUTIONS, { ...scenario, name: point }, cli.signal);
  const object = await unlessForbidden(read, undefined);
  const execution = object && executionOf(object);
  return (execution?.spec.scenario === scenario.name ? execution.status.capturedPoint : undefined) ?? point;
}
