/** `antipode pause`, `resume`, `approve`, `cancel`, `retry` and `skip`: what people ask of an execution that runs. */
import type { Command } from 'commander';
import type { Control } from '../api/v1alpha1/dr-execution-control.ts';
import { maySkip } from '../domain/execution/control.ts';
import { hasEnded } from '../domain/execution/ended.ts';
import { tooLateToCancel, whenCancelled } from '../domain/execution/went-back.ts';
import type { Cluster } from '../kube/cluster.ts';
import { type Outcome, problem } from './outcome.ts';
import { EXECUTIONS, executionOf, type ReadExecution } from './read-overview.ts';
import type { Surroundings } from './surroundings.ts';
import { type AddCommand, type CommonOptions, withCommonOptions, withObjective } from './with-objective.ts';

/** What is changed in `spec.control`, and what is then said; or why it cannot be. */
type Change = (execution: ReadExecution) => Changed | Problem;
interface Changed {
  readonly kind: 'changed';
  readonly control: Control;
  readonly said: string;
}
type Problem = ReturnType<typeof problem>;

const changed = (control: Control, said: string): Changed => ({ kind: 'changed', control, said });

interface SkipOptions extends CommonOptions {
  readonly comment: string;
}

const ASKED: readonly {
  readonly name: string;
  readonly description: string;
  readonly change: Change;
}[] = [
  {
    name: 'pause',
    description: 'let no further step of an execution begin',
    change: () => changed({ paused: true }, 'begins no further step; those that have begun go on'),
  },
  {
    name: 'resume',
    description: 'let an execution that was paused go on',
    change: () => changed({ paused: false }, 'goes on'),
  },
  {
    name: 'approve',
    description: 'let an execution begin that waits for approval',
    change: ({ spec }) =>
      spec.approval === 'Required'
        ? changed({ approved: true }, 'begins')
        : problem('it needs no approval: nothing was changed'),
  },
  {
    name: 'move-names',
    description: 'let names move that wait for a person',
    change: ({ status }) =>
      status.plan?.namesOnRequest === true
        ? changed({ moveNames: true }, 'moves its names as soon as that is ready which they lead to')
        : problem('its names move by themselves: nothing was changed'),
  },
  {
    name: 'cancel',
    description:
      'end an execution; what was restored stays, of a test nothing does, a planned move goes back',
    change: ({ status }) => {
      const late = tooLateToCancel(status);
      return late === undefined
        ? changed({ cancelled: true }, whenCancelled(status))
        : problem(`${late}: nothing was changed`);
    },
  },
  {
    name: 'retry',
    description: 'try the failed steps of an execution once more',
    change: ({ spec }) =>
      changed({ retry: (spec.control?.retry ?? 0) + 1 }, 'tries its failed steps once more'),
  },
];

export const addControlCommands: AddCommand = (program, around, ended) => {
  for (const { name, description, change } of ASKED)
    onExecution(program.command(name).description(description)).action(
      async (wanted: string, options: CommonOptions) => ended(await ask(wanted, change, options, around)),
    );
  onExecution(program.command('skip').description('leave out a step: what needs it goes on without it'))
    .argument('<step>', 'id of the step, as status.steps of the DRExecution has it')
    .requiredOption('--comment <text>', 'why; kept in the report')
    .action(async (wanted: string, step: string, options: SkipOptions) => {
      ended(await ask(wanted, skipping(step, options.comment), options, around));
    });
};

const onExecution = (command: Command): Command =>
  withCommonOptions(command.argument('<scenario>', 'name of the DRScenario, or of its DRExecution'));

const skipping =
  (id: string, comment: string): Change =>
  ({ spec, status: { steps = [] } }) => {
    const step = steps.find((one) => one.id === id);
    const open = steps.filter((one) => maySkip(one) && one.phase !== 'Succeeded').map((one) => one.id);
    if (step === undefined || !open.includes(id))
      return problem(
        `${id} is no step that can be left out now; these are: ${open.slice(0, 20).join(', ') || 'none'}`,
      );
    const others = (spec.control?.skip ?? []).filter((one) => one.step !== id);
    return changed({ skip: [...others, { step: id, comment }] }, `goes on without ${id}`);
  };

const ask = (
  wanted: string,
  change: Change,
  options: CommonOptions,
  around: Surroundings,
): Promise<Outcome> =>
  withObjective(
    options,
    around,
    async (objective, namespace) => {
      const found = await runningOf(objective, namespace, wanted, around.signal);
      if (found.kind === 'problem') return found;
      const { name } = found.execution;
      const answer = change(found.execution);
      if (answer.kind === 'problem') return answer;
      const patch = { spec: { control: answer.control } };
      await objective.mergePatch(EXECUTIONS, { namespace, name }, patch, around.signal);
      return { kind: 'done', text: `${name} ${answer.said}\n`, notes: [] };
    },
    { patch: EXECUTIONS },
  );

type Found = { readonly kind: 'running'; readonly execution: ReadExecution } | Problem;

/** @throws KubeError */
async function runningOf(
  objective: Cluster,
  namespace: string,
  wanted: string,
  signal: AbortSignal,
): Promise<Found> {
  const { items } = await objective.list(EXECUTIONS, { namespace }, signal);
  const all = items.flatMap((object) => executionOf(object) ?? []);
  const meant = all.filter(({ name, spec }) => name === wanted || spec.scenario === wanted);
  const running = meant.filter((one) => !hasEnded(one));
  // Of a test and the failover that interrupts it, people mean the failover.
  const [execution] = running.toSorted(
    (a, b) => Number(a.spec.kind === 'Test') - Number(b.spec.kind === 'Test'),
  );
  if (execution !== undefined) return { kind: 'running', execution };
  const why =
    meant.length === 0
      ? 'there is no execution of that name or scenario'
      : 'it has ended; a new one goes on from what is there';
  return problem(`nothing runs for ${namespace}/${wanted}: ${why}`);
}
