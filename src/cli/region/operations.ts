/** `antipode region status`, `audit`, `test`, `failover`, `switchover` and `failback`: all scenarios of a region at once. */

import { type Command, InvalidArgumentError, Option } from 'commander';
import { ALL_SCENARIOS, type GroupSpec, group } from '../../api/v1alpha1/dr-execution-group.ts';
import { storedScenario } from '../../api/v1alpha1/stored.ts';
import { counted } from '../../domain/base/first-few.ts';
import { type Instant, toRfc3339 } from '../../domain/base/time.ts';
import { moves } from '../../domain/records/journal/plan-kind.ts';
import { type OverviewFacts, specOf } from '../../domain/records/scenario/facts.ts';
import { auditOf } from '../../domain/views/region/audit.ts';
import {
  DEFAULT_AT_ONCE,
  type GroupRequest,
  namedWhileMoving,
  unknownPattern,
} from '../../domain/views/region/group.ts';
import {
  confirmedGroup,
  coverageEntries,
  groupConsequence,
  type PolicyObject,
  parsedPolicies,
  planRegion,
} from '../../domain/views/region/plan.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { POLICIES, SCENARIOS } from '../../system/kube/resource-types.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { announcement, promptForName, withYesOption, type YesOption } from '../commands/confirm.ts';
import { withKeepOptions } from '../commands/execution-commands.ts';
import {
  ACCEPT_EMPTY,
  type ExecutionRequest,
  executionRequest,
  executionsOnly,
  progressPrinter,
  type StartOptions,
  start,
} from '../commands/start-execution.ts';
import { type Read, readFacts } from '../connection/read-overview.ts';
import type { AllowedWrites } from '../connection/restricted-client.ts';
import {
  type AddCommand,
  commaSeparated,
  operatorNamespaceOption,
  withAnswerOptions,
  withObjective,
} from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import { parseTime } from '../input/parse-time.ts';
import { atOption } from '../input/point-options.ts';
import { done, type Outcome, problem } from '../output/outcome.ts';
import { json } from '../output/table.ts';
import { auditText, coverageText, leftBehindText, leftOutText, planText } from './text.ts';

interface RegionOptions
  extends StartOptions,
    YesOption,
    Pick<GroupRequest, 'includeDeleted'>,
    Pick<GroupSpec, 'only' | 'except' | 'allNamespaces' | 'atOnce'>,
    Pick<ExecutionRequest, 'keepFor' | 'keepFailedFor'> {
  readonly selector?: GroupSpec['matchLabels'];
  readonly operatorNamespace: string;
  readonly since?: Instant;
}

interface Surveyed {
  readonly request: GroupRequest;
  readonly facts: OverviewFacts;
  readonly policies: readonly PolicyObject[];
  readonly objective: Cluster;
}

type Operation = (surveyed: Surveyed, options: RegionOptions, cli: CliContext) => Outcome | Promise<Outcome>;

export const addRegionOperations: AddCommand = (parent, cli, ended) => {
  const add = (name: string, description: string): Command =>
    withAnswerOptions(
      parent.command(name).description(description).argument('<region>', 'name of the RegionHealth'),
    ).option('-A, --all-namespaces', 'scenarios of all namespaces');
  const action =
    (kind: GroupRequest['kind'], use: Operation, rights?: AllowedWrites) =>
    async (region: string, options: RegionOptions) =>
      ended(await withRegion(kind, region, options, cli, use, rights));
  const selecting = (command: Command): Command =>
    withScenarioPatterns(command)
      .option(
        '-l, --selector <labels>',
        'only scenarios with these labels, e.g. antipode.dev/tier=gold',
        parseLabels,
      )
      .option('--at-once <count>', `scenarios that start together (default: ${DEFAULT_AT_ONCE})`, Number);
  selecting(
    add(
      'status',
      'Show what would return if the region failed now, in which order, and what is not protected',
    ),
  )
    .addOption(atOption(cli))
    .action(action('Failover', showStatus));
  add(
    'audit',
    'Print a report for auditors: scope, gaps, the RPO over a period, and the last test of each application',
  )
    .addOption(
      new Option('--since <time>', 'start of the period, e.g. 365d (default: 90d)').argParser((text) =>
        parseTime(text, cli.clock.now()),
      ),
    )
    .action(action('Failover', showAudit));
  const operation = (kind: GroupRequest['kind'], description: string): Command =>
    selecting(add(kind.toLowerCase(), description))
      .addOption(operatorNamespaceOption())
      .option('--reason <text>', 'reason, recorded in the report')
      .option('--no-wait', 'return immediately instead of waiting for the result')
      .action(action(kind, operate, executionsOnly));
  const move = (kind: GroupRequest['kind'], description: string): Command =>
    withYesOption(operation(kind, description), 'move the applications', cli)
      .option(...ACCEPT_EMPTY)
      .option('--skip-preflight', 'passed on to each scenario');
  withKeepOptions(
    operation('Test', 'Run one DR test of all applications, in which their copies reach each other'),
  ).addOption(atOption(cli));
  move('Failover', 'Fail over all applications of the region, dependencies first').addOption(atOption(cli));
  move('Switchover', 'Move all applications out of the region without data loss');
  move('Failback', 'Move all applications back to this primary region without data loss');
};

const showStatus: Operation = ({ request, facts, policies }, { output }, { clock }) => {
  const { region } = request.group;
  const plan = planRegion(request, facts, policies);
  if (output === 'json') return done(json({ ...plan, ...coverageOf(region, policies) }));
  return done(`${planText(plan)}${coverageText(region, policies, clock.now())}`);
};

const showAudit: Operation = ({ request, facts, policies }, { output, since }, { clock }) => {
  const { region } = request.group;
  const audit = auditOf(region, facts, since ?? parseTime('90d', facts.now));
  if (output === 'json') return done(json({ ...audit, ...coverageOf(region, policies) }));
  return done(`${auditText(audit)}${coverageText(region, policies, clock.now())}`);
};

const coverageOf = (region: string, policies: readonly PolicyObject[]) => ({
  coverage: coverageEntries(region, policies),
  objects: coverageEntries(region, policies, 'objects'),
});

export const withScenarioPatterns = (command: Command): Command =>
  command
    .option('--only <scenarios>', 'comma-separated scenarios; * matches any text', commaSeparated)
    .option(
      '--except <scenarios>',
      'scenarios to leave out; their dependents start without them',
      commaSeparated,
    )
    .option('--include-deleted', 'also applications that were deleted, if that is part of the disaster');

function parseLabels(text: string): Record<string, string> {
  return Object.fromEntries(
    commaSeparated(text).map((pair) => {
      const [, key, value] = /^([\w./-]+)==?([\w.-]*)$/.exec(pair) ?? [];
      if (key === undefined || value === undefined)
        throw new InvalidArgumentError('Write KEY=VALUE, separated by commas.');
      return [key, value];
    }),
  );
}

function withRegion(
  kind: GroupRequest['kind'],
  region: string,
  options: RegionOptions,
  cli: CliContext,
  use: Operation,
  rights?: AllowedWrites,
): Promise<Outcome> {
  const { only, except, selector, allNamespaces, atOnce, skipPreflight } = options;
  return withObjective(
    options,
    cli,
    async (objective, namespace) => {
      const parsed = group.safeParse({ region, only, except, matchLabels: selector, allNamespaces, atOnce });
      if (!parsed.success)
        return problem(
          parsed.error.issues.map(({ path, message }) => `${String(path[0])}: ${message}`).join('; '),
        );
      const scope = allNamespaces === true ? undefined : namespace;
      const [read, policies] = await Promise.all([
        readFacts(objective, { namespace: scope }, cli.signal),
        readPolicies(objective, scope, cli.signal),
      ]);
      const facts = { ...read.value, now: cli.clock.now() };
      const request = {
        kind,
        namespace,
        group: parsed.data,
        skipPreflight,
        acceptEmpty: options.acceptEmpty,
        includeDeleted: options.includeDeleted,
        recoveryPoint: options.at === undefined ? undefined : toRfc3339(options.at),
      };
      const specs = [...facts.scenarios.map(specOf), ...policies.value.map(({ spec }) => spec)];
      if (!specs.some(({ source, recovery }) => source.region === region || recovery.region === region))
        return {
          ...problem(
            `no scenario or policy${scope === undefined ? '' : ` in the namespace ${scope}`} uses the region ${region}`,
          ),
          missing: {
            types: [SCENARIOS, POLICIES],
            // A policy names its regions in the same fields as a scenario.
            matches: (object) =>
              (['source', 'recovery'] as const).some(
                (side) => storedScenario(object).spec?.[side]?.region === region,
              ),
            acceptsAll: true,
          },
        };
      const refusal = unknownPattern(request, facts.scenarios) ?? namedWhileMoving(request, facts.scenarios);
      const outcome =
        refusal === undefined
          ? await use({ request, facts, policies: policies.value, objective }, options, cli)
          : problem(refusal);
      return { ...outcome, notes: [...read.notes, ...policies.notes] };
    },
    rights,
  );
}

async function readPolicies(
  objective: Cluster,
  namespace: string | undefined,
  signal: AbortSignal,
): Promise<Read<readonly PolicyObject[]>> {
  const scope = namespace === undefined ? {} : { namespace };
  const list = await orError(objective.list(POLICIES, scope, signal), KubeError);
  // A failover must not depend on them.
  if (list instanceof KubeError)
    return { value: [], notes: [`unprotected namespaces are not shown: ${list.message}`] };
  return { value: parsedPolicies(list.items), notes: [] };
}

async function operate(
  { request, facts, policies, objective }: Surveyed,
  options: RegionOptions,
  cli: CliContext,
): Promise<Outcome> {
  const { kind } = request;
  const { region } = request.group;
  const print = progressPrinter(options.output, cli);
  const { at, keepFor, keepFailedFor } = options;
  const plan = planRegion(request, facts, policies);
  if (plan.scenarios.length === 0) {
    print(leftOutText(plan.leftOut).trimStart());
    return problem(`no selected scenario of ${region} needs a ${kind}: see ${cli.name} status -A`);
  }
  const point =
    at === undefined ? [] : [`each scenario restores its last recovery point up to ${toRfc3339(at)}`];
  const leftBehind = kind === 'Failover' || kind === 'Switchover' ? leftBehindText(region, policies) : '';
  const title = `${kind} of ${counted(plan.scenarios.length, 'scenario')}`;
  print(
    `${planText(plan)}${leftBehind}\n${announcement(title, [groupConsequence(request, facts), ...point])}`,
  );
  const declined = moves(kind)
    ? await promptForName(region, 'move the applications', options, cli)
    : undefined;
  const confirmed = confirmedGroup(request.group, plan, options.operatorNamespace);
  const spec = {
    ...executionRequest(ALL_SCENARIOS, kind, options),
    group: confirmed.group,
    keepFor,
    keepFailedFor,
    ...(at !== undefined && { recoveryPoint: toRfc3339(at) }),
  };
  return declined ?? start(objective, confirmed.namespace, spec, options, cli);
}
