/** Creates a DRExecution and follows it. */
import type { z } from 'zod';
import { definedFields, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';
import { drExecutionKind, drExecutionSpec } from '../../api/v1alpha1/dr-execution.ts';
import { MAX_SCENARIO_NAME } from '../../api/v1alpha1/dr-scenario.ts';
import { type Instant, toRfc3339 } from '../../domain/base/time.ts';
import { isIncompleteTest } from '../../domain/executions/dr-test/results.ts';
import { wasRolledBack } from '../../domain/records/journal/rollback.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { livenessMonitor } from '../connection/liveness.ts';
import type { ScenarioKey } from '../connection/read-scenario.ts';
import type { AllowedWrites } from '../connection/restricted-client.ts';
import type { AnswerOptions, TextFormat } from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import type { PointOptions } from '../input/point-options.ts';
import { done, type Outcome, problem } from '../output/outcome.ts';
import { json } from '../output/table.ts';
import { createExecution } from './create-execution.ts';
import { type Followed, follow } from './follow.ts';
import { describeEnd } from './verify-report.ts';

/** Creating one stores nothing. */
export const SELF_REVIEW = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' } as const;

/**
 * Asks the API server for the authenticated user name.
 * Undefined if the request fails. An execution must not be blocked by that.
 */
export async function whoAmI(objective: Cluster, signal: AbortSignal): Promise<string | undefined> {
  const request = objective.create({ ...SELF_REVIEW, metadata: { name: '' } }, signal);
  return textAt(await orError(request, KubeError), 'status', 'userInfo', 'username');
}

export type ExecutionRequest = z.input<typeof drExecutionSpec>;

export interface StartOptions extends AnswerOptions, PointOptions {
  /** Default: the scenario's name and the time. */
  readonly name?: string;
  readonly reason?: string;

  readonly from?: string;
  readonly skipPreflight?: boolean;
  readonly acceptEmpty?: string[];
  /** False with `--no-wait`. */
  readonly wait: boolean;
}

export const ACCEPT_EMPTY = [
  '--accept-empty <pvc...>',
  'volumes that may start empty, and databases that may load an older backup, as namespace/name',
] as const;

export const executionsOnly: AllowedWrites = {
  create: ({ apiVersion, kind }) =>
    (apiVersion === API_VERSION && kind === drExecutionKind.kind) || kind === SELF_REVIEW.kind,
};

/** Where progress is printed: stderr if stdout carries JSON. */
export const progressPrinter = (
  output: TextFormat,
  { stdout, stderr }: CliContext,
): ((text: string) => void) => (output === 'json' ? stderr : stdout);

export const executionRequest = (
  scenario: string,
  kind: ExecutionRequest['kind'],
  { reason, point, from, skipPreflight, acceptEmpty }: StartOptions,
): ExecutionRequest => ({
  scenario,
  kind,
  ...definedFields({ reason, from, acceptEmpty, recoveryPoint: point }),
  ...(skipPreflight === true && { skipPreflight }),
});

/** @throws KubeError */
export async function start(
  objective: Cluster,
  namespace: string,
  request: ExecutionRequest,
  { output, wait, name }: StartOptions,
  cli: CliContext,
): Promise<Outcome> {
  const spec = drExecutionSpec.safeParse(request);
  if (!spec.success)
    return problem(spec.error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`).join('; '));
  const subject = request.group?.region ?? request.scenario;
  const key = { namespace, name: name ?? executionName(subject, cli.clock.now()) };
  const requestedBy = await whoAmI(objective, cli.signal);
  const execution: KubeObject = {
    apiVersion: API_VERSION,
    kind: drExecutionKind.kind,
    metadata: key,
    spec: { ...request, ...definedFields({ requestedBy }) },
  };
  await createExecution(objective, execution, cli.signal);
  const print = progressPrinter(output, cli);
  const report = `${cli.name} report ${key.name} -n ${namespace}`;
  if (!wait) {
    const text =
      output === 'json' ? json({ execution: key }) : `Started ${key.name}. See the result with: ${report}\n`;
    return done(text);
  }
  print(`Started ${request.kind} ${key.name} of ${subject}\n`);
  const monitor = livenessMonitor(objective, key, cli);
  return outcomeOf(await follow(objective, key, cli, print, monitor), key, output, report);
}

function outcomeOf(
  followed: Followed,
  { namespace, name }: ScenarioKey,
  output: TextFormat,
  report: string,
): Outcome {
  switch (followed.kind) {
    case 'left':
      return problem(`stopped following ${name}; the execution continues. See the result with: ${report}`);
    case 'gone':
      return problem(`DRExecution ${namespace}/${name} was deleted while it ran`);
    case 'ended': {
      const { status } = followed.execution;
      const described = describeEnd(followed.execution, output);
      const text = output === 'json' ? described : `\n${described}`;
      if (isIncompleteTest(status))
        return { ...problem(`${name} is incomplete: ${status.message}`), isIncomplete: true, text };
      // A region's message is long, and the report has just shown it.
      const cause =
        followed.execution.spec.group !== undefined && status.phase === 'Failed' && output !== 'json'
          ? `${status.progress} scenarios succeeded; see the result above`
          : status.message;
      if (status.phase === 'Succeeded') return done(text);
      if (status.phase === 'Refused') return { ...problem(`${name}: ${cause}`), text };
      const result = wasRolledBack(status) ? 'was rolled back' : status.phase?.toLowerCase();
      return { ...problem(`${name} ${result}: ${cause ?? 'see its report'}`), text };
    }
  }
}

/** For example `shop-0301120200`. The limit on scenario names leaves room for this suffix. */
export const executionName = (scenario: string, now: Instant): string =>
  `${scenario.slice(0, MAX_SCENARIO_NAME)}-${toRfc3339(now).slice(5, 19).replaceAll(/\D/g, '')}`;
