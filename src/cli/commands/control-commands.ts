/** `antipode pause`, `resume`, `approve`, `switch-dns`, `cancel`, `retry` and `skip`: control a running execution. */

import type { Command } from 'commander';
import type { KubeObject } from '../../api/object.ts';
import type { Control } from '../../api/v1alpha1/dr-execution-control.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { maySkip } from '../../domain/records/journal/control.ts';
import { hasEnded } from '../../domain/records/journal/ended.ts';
import { takesDnsApproval } from '../../domain/records/journal/plan-kind.ts';
import { describeCancellation, tooLateToCancel } from '../../domain/records/journal/rollback.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { EXECUTIONS } from '../../system/kube/resource-types.ts';
import { executionOf, type ReadExecution } from '../connection/read-overview.ts';
import {
  type AddCommand,
  type CommonOptions,
  withCommonOptions,
  withObjective,
} from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import { done, type Outcome, type Problem, problem } from '../output/outcome.ts';

/** Returns the patch for `spec.control` and the message to print, or a problem. */
type Change = (execution: ReadExecution) => Changed | Problem;
type Changed = { readonly kind: 'changed'; readonly control: Control; readonly message: string };

const changed = (control: Control, message: string): Changed => ({ kind: 'changed', control, message });

interface SkipOptions extends CommonOptions {
  readonly comment: string;
}

const CONTROL_COMMANDS: readonly {
  readonly name: string;
  readonly description: string;
  readonly change: Change;
}[] = [
  {
    name: 'pause',
    description: 'Pause an execution: running steps finish, but no new step starts',
    change: () => changed({ paused: true }, 'is paused; running steps continue, but no new step starts'),
  },
  {
    name: 'resume',
    description: 'Resume a paused execution',
    change: () => changed({ paused: false }, 'is resumed'),
  },
  {
    name: 'approve',
    description: 'Approve an execution that is waiting for approval',
    change: ({ spec }) =>
      spec.approval === 'Required'
        ? changed({ approved: true }, 'is approved')
        : problem('the execution does not require approval. Nothing was changed'),
  },
  {
    name: 'switch-dns',
    description: 'Approve the DNS cutover of an execution (dns.moment: OnRequest)',
    change: (execution) =>
      takesDnsApproval(execution)
        ? changed({ moveNames: true }, 'will switch each DNS record once its backend is ready')
        : problem('the execution switches DNS automatically. Nothing was changed'),
  },
  {
    name: 'cancel',
    description:
      'Cancel an execution. Restored objects stay, a DR test is cleaned up, a switchover or failback is rolled back',
    change: ({ status }) => {
      const late = tooLateToCancel(status);
      return late === undefined
        ? changed({ cancelled: true }, describeCancellation(status))
        : problem(`${late}. Nothing was changed`);
    },
  },
  {
    name: 'retry',
    description: 'Retry the failed steps of an execution',
    change: ({ spec }) => changed({ retry: (spec.control?.retry ?? 0) + 1 }, 'will retry its failed steps'),
  },
];

export const addControlCommands: AddCommand = (program, cli, ended) => {
  for (const { name, description, change } of CONTROL_COMMANDS)
    onExecution(program.command(name).description(description)).action(
      async (target: string, options: CommonOptions) =>
        ended(await applyControl(target, change, options, cli)),
    );
  onExecution(program.command('skip').description('Skip a step; steps that depend on it continue'))
    .argument('<step>', 'step ID from status.steps of the DRExecution')
    .requiredOption('--comment <text>', 'reason, recorded in the report')
    .action(async (target: string, step: string, options: SkipOptions) => {
      ended(await applyControl(target, skipping(step, options.comment), options, cli));
    });
};

const onExecution = (command: Command): Command =>
  withCommonOptions(command.argument('<scenario>', 'name of the DRScenario, the region or the DRExecution'));

const skipping =
  (id: string, comment: string): Change =>
  ({ spec, status: { steps = [] } }) => {
    const step = steps.find((one) => one.id === id);
    const open = steps.filter((one) => maySkip(one) && one.phase !== 'Succeeded').map((one) => one.id);
    if (step === undefined || !open.includes(id))
      return problem(`${id} cannot be skipped now. Steps that can: ${firstFew(open, 20) || 'none'}`);
    const others = (spec.control?.skip ?? []).filter((one) => one.step !== id);
    return changed({ skip: [...others, { step: id, comment }] }, `continues without ${id}`);
  };

function applyControl(
  target: string,
  change: Change,
  options: CommonOptions,
  cli: CliContext,
): Promise<Outcome> {
  const use = async (objective: Cluster, namespace: string): Promise<Outcome> => {
    const found = await findRunning(objective, namespace, target, cli.signal);
    if (found.kind === 'problem') return found;
    const { name } = found.execution;
    const answer = change(found.execution);
    if (answer.kind === 'problem') return answer;
    const patch = { spec: { control: answer.control } };
    await objective.mergePatch(EXECUTIONS, { namespace, name }, patch, cli.signal);
    return done(`${name} ${answer.message}\n`);
  };
  return withObjective(options, cli, use, { patch: EXECUTIONS });
}

/** Kinds that a scenario's name selects only if no other is running. */
const PRECEDENCE: readonly string[] = ['Test', 'Capture', 'Inspect'];

type Found = { readonly kind: 'running'; readonly execution: ReadExecution } | Problem;

/** @throws KubeError */
async function findRunning(
  objective: Cluster,
  namespace: string,
  target: string,
  signal: AbortSignal,
): Promise<Found> {
  const { items } = await objective.list(EXECUTIONS, { namespace }, signal);
  const all = items.flatMap((object) => executionOf(object) ?? []);
  const isTarget = ({ name, spec }: ReadExecution): boolean =>
    name === target || (spec.group?.region ?? spec.scenario) === target;
  const matching = all.filter(isTarget);
  const running = matching.filter((one) => !hasEnded(one));
  // If a failover has interrupted a DR test, the user means the failover.
  const [execution] = running.toSorted(
    (a, b) => PRECEDENCE.indexOf(a.spec.kind) - PRECEDENCE.indexOf(b.spec.kind),
  );
  if (execution !== undefined) return { kind: 'running', execution };
  const none = `no running execution for ${namespace}/${target}`;
  if (matching.length > 0)
    return problem(
      `${none}: it has already finished. Start a new execution; it continues from the current state`,
    );
  const matches = (object: KubeObject): boolean => {
    const other = executionOf(object);
    return other !== undefined && isTarget(other) && !hasEnded(other);
  };
  return { ...problem(none), missing: { types: [EXECUTIONS], matches } };
}
