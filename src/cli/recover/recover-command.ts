/** `antipode recover`: fails a scenario over with only its store, the recovery key and one cluster. */

import { type Command, Option } from 'commander';
import type { Fields } from '../../api/fields.ts';
import { drExecutionSpec } from '../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { MAX_VOLUME_STATUSES } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { lostOutsidePvcs, unacceptedLoss } from '../../domain/executions/admission/empty-volumes.ts';
import { emergencyPlacement, emergencyStatus } from '../../domain/executions/fencing/emergency.ts';
import { namespaceMapper } from '../../domain/objects/namespace-mapping.ts';
import { hasEnded } from '../../domain/records/journal/ended.ts';
import { hasBegun, sourceStop } from '../../domain/records/journal/rollback.ts';
import { pendingStep } from '../../domain/records/journal/step-kinds.ts';
import { oriented } from '../../domain/records/scenario/reverse-replication.ts';
import { resolveRecord } from '../../recovery/dns/external-dns.ts';
import { livePods } from '../../recovery/fencing/stop-pods.ts';
import { dataLostWith } from '../../replication/points/point-to-restore.ts';
import { chosenPoint } from '../../replication/points/wanted-point.ts';
import type { ScenarioName } from '../../replication/scenario.ts';
import { moverMismatch } from '../../replication/volumes/mover/access.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { keyText } from '../../system/kube/controller/reconciler.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { closing } from '../../system/runtime/disposal.ts';
import type { Log } from '../../system/runtime/log.ts';
import { announcement, promptForName, withYesOption } from '../commands/confirm.ts';
import { follow } from '../commands/follow.ts';
import { ACCEPT_EMPTY, executionName, whoAmI } from '../commands/start-execution.ts';
import { describeEnd } from '../commands/verify-report.ts';
import { chooseConnection } from '../connection/objective.ts';
import type { ReadExecution } from '../connection/read-overview.ts';
import { type AddCommand, withImpersonationOptions } from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import { type JournalEntry, missingObjects, RESTART_HINT } from '../emergency/journal.ts';
import { localObjective } from '../emergency/local-objective.ts';
import { leaveOrder } from '../emergency/order-fence.ts';
import { earlierMoves, moveRecorder } from '../emergency/record-move.ts';
import { runExecution } from '../emergency/run-execution.ts';
import { atOption } from '../input/point-options.ts';
import { prepareCluster } from '../install/install-command.ts';
import { parseImage } from '../install/values.ts';
import { done, type Outcome, problem } from '../output/outcome.ts';
import { line } from '../output/table.ts';
import { withScenarioPatterns } from '../region/operations.ts';
import {
  describeRecovery,
  prepareRecovery,
  type RecoverOptions,
  type Recovery,
  skippedReplicators,
} from './recover-plan.ts';
import { type RegionRecoverOptions, recoverRegion } from './recover-region.ts';
import { scenarioCommand, withScenario } from './store-commands.ts';
import type { OpenStore } from './store-options.ts';

type GivenOptions = RegionRecoverOptions & { readonly all?: true; readonly image?: Fields };

export const addRecoverCommand: AddCommand = (program, cli, ended) => {
  const description = 'Fail over without the operator, from the store into a cluster';
  withYesOption(
    withImpersonationOptions(
      withScenarioPatterns(scenarioCommand(program, 'recover', description)).addOption(atOption(cli)),
    ),
    'recover',
    cli,
  )
    .option(
      '--kubeconfig <file>',
      'kubeconfig of the cluster to recover into (default: KUBECONFIG, ~/.kube/config)',
    )
    .option('--context <name>', 'its context (default: the current context)')
    .option('--source-context <name>', "the source's context, to fence it first (default: the region's name)")
    .option('--image <repository[:tag]>', 'first install the mover, if the cluster is new', parseImage)
    .option('-f, --filename <file>', "YAML with the DRScenario (default: the recovery point's own copy)")
    .option('--restart', 'restore again although this cluster has an earlier recovery, such as a rehearsal')
    .option(...ACCEPT_EMPTY)
    .option('--rehearsal', 'practise in a spare cluster: fence, promote and record nothing')
    .option(
      '--journal-namespace <name>',
      "namespace in that cluster for the recovery's journal",
      'antipode-system',
    )
    .addOption(
      new Option(
        '--all',
        'recover all scenarios of a region in order; the argument is then that region',
      ).conflicts(['point', 'filename']),
    )
    .action(async (text: string, given: GivenOptions, command: Command) => {
      if (!given.all && (given.only ?? given.except) !== undefined)
        command.error('error: --only and --except need --all');
      if (!given.all && given.includeDeleted === true) command.error('error: --include-deleted needs --all');
      const context = given.sourceContext;
      const source = context && (await chooseConnection({ ...given, ...cli, context }, cli.clock.now()));
      if (source && source.kind === 'problem') return ended(problem(`--source-context: ${source.message}`));
      const prepared = given.image && (await prepareCluster(given, cli));
      if (prepared?.kind === 'problem') return ended(prepared);
      ended(
        await (given.all
          ? recoverRegion(text, given, cli, recoverScenario)
          : withScenario(text, given, cli, (scenario, opened, options) =>
              recoverScenario(scenario, opened, options, cli),
            )),
      );
    });
};

/** @throws KubeError, StoreError */
async function recoverScenario(
  scenario: ScenarioName,
  opened: OpenStore,
  options: RecoverOptions,
  cli: CliContext,
): Promise<Outcome> {
  const chosen = await chooseConnection({ ...options, ...cli }, cli.clock.now());
  if (chosen.kind === 'problem') return problem(chosen.message);
  await using cluster = closing(cli.connect(chosen.connection, chosen.context));
  try {
    const recovery = await prepareRecovery({ scenario, opened, cluster }, options, cli);
    if (typeof recovery === 'string') return problem(recovery);
    return await recover(recovery, options, cli).finally(() => recovery.source?.close());
  } catch (error) {
    if (error instanceof KubeError && (error.code === 'Conflict' || error.code === 'AlreadyExists'))
      return problem(
        `another process is recovering ${keyText(scenario)} in this cluster. If it has stopped, run this command again (${error.message})`,
      );
    if (!cli.signal.aborted) throw error;
    return problem('the recovery was interrupted: run the same command again to continue it');
  }
}

/** @throws KubeError, StoreError, or the signal's reason */
async function recover(recovery: Recovery, options: RecoverOptions, cli: CliContext): Promise<Outcome> {
  const { scenario, source, target, point, journal, last, facts, successor, isRehearsal } = recovery;
  const { epoch, live, problem: unread } = await earlierMoves(recovery, cli.clock, cli.signal);
  const spec = oriented(facts.spec, facts.recorded);
  const reliesOnRecords = facts.fence === undefined && last === undefined && options.restart !== true;
  if (unread !== undefined) {
    warningsTo(cli).warn(
      {},
      `cannot read all records of earlier moves (${unread}). Check that ${scenario.name} was not recovered already`,
    );
    const side = {
      region: spec.recovery.region,
      namespaces: spec.resources.namespaces.map(namespaceMapper(spec)),
    };
    if (reliesOnRecords && (await livePods(target, side, cli.signal)).length > 0)
      return problem(
        `nothing was changed: ${scenario.name} may have failed over to this cluster, which has Pods in its namespaces. ${RESTART_HINT}`,
      );
  }
  if (live !== undefined && reliesOnRecords)
    return problem(
      `nothing was changed: ${scenario.name} has run in this cluster since the failover of ${live.startedAt}. ${RESTART_HINT}`,
    );
  const isDone = last?.status.phase === 'Succeeded';
  const isContinued = last !== undefined && (isDone || !hasEnded(last));
  const { manifest } = chosenPoint(point, spec.resources, spec.replication.transforms);
  const { acceptEmpty = [] } = options;
  const refusal = unacceptedLoss(dataLostWith(point, spec.resources, spec.replication), acceptEmpty);
  if (refusal !== undefined && !isContinued)
    return problem(
      `nothing was changed: ${refusal.summary}. To accept that, repeat the command with --accept-empty ${acceptEmpty.concat(refusal.empty).join(' ')}`,
    );
  const mismatch = !isDone && (await moverMismatch(manifest, target, cli.signal));
  if (mismatch) return problem(`nothing was changed: ${mismatch}, or use the CLI of its version`);
  if (isDone) cli.stdout(`${scenario.name} was already recovered in this cluster.\n`);
  else {
    cli.stdout(describeRecovery(recovery, cli.clock.now()));
    const declined = await promptForName(scenario.name, 'recover', options, cli);
    if (declined !== undefined) return declined;
  }
  const execution = isContinued
    ? last
    : {
        name: executionName(`${scenario.name.slice(0, 40)}-recover`, cli.clock.now()),
        spec: drExecutionSpec.parse({
          scenario: scenario.name,
          kind: 'Failover',
          from: spec.source.region,
          recoveryPoint: recovery.isLatest ? 'latest' : point.manifest.name,
          acceptEmpty: options.acceptEmpty,
          reason: 'antipode recover',
          control: {
            skip: skippedReplicators(spec, options).map(({ name, why }) => ({
              step: pendingStep('Promote', name).id,
              comment: why,
            })),
          },
          requestedBy: await whoAmI(target, cli.signal),
        }),
        status: {},
      };
  const log = warningsTo(cli);
  const recordMove = moveRecorder({ ...recovery, fence: facts.fence, clock: cli.clock, log });
  const save = async (entry: JournalEntry, signal: AbortSignal): Promise<void> => {
    if (entry.status.plan !== undefined) await journal.save({ ...entry, successor, isRehearsal }, signal);
    await recordMove(entry, signal);
  };
  // An earlier run may have been interrupted between the two writes.
  await recordMove(execution, cli.signal);
  const earlier = isContinued ? undefined : last;
  // The fence also stops what the scenario has excluded since the point.
  const { volumes } = spec.replication;
  const uncopiedData = lostOutsidePvcs(point.manifest, volumes).slice(0, MAX_VOLUME_STATUSES);
  const objective = localObjective({
    scenario,
    status: { ...emergencyStatus(facts), inheritedEpoch: epoch, uncopiedData },
    lostRegion: spec.source.region,
    isReachable: source !== undefined,
    agent: facts.isSelfFencing ? recovery.sourceCluster : undefined,
    execution,
    earlier,
    save,
  });
  const key = { namespace: scenario.namespace, name: execution.name };
  const failed = new AbortController();
  const following = follow(
    objective,
    key,
    { ...cli, signal: failed.signal },
    isDone ? () => undefined : cli.stdout,
  );
  try {
    await runExecution(key, { ...recovery, ...cli, objective, log }, cli.signal);
  } catch (error) {
    failed.abort();
    throw error;
  }
  const followed = await following;
  if (followed.kind !== 'ended') throw new Error(`the execution is ${followed.kind}`);
  const { phase, message } = followed.execution.status;
  if (phase === 'Refused') return problem(`nothing was changed: ${message}`);
  // Steps that succeeded before an interruption are not repeated, although their objects may have been deleted since.
  const missing = phase === 'Succeeded' ? await missingObjects(followed.execution, target, cli.signal) : [];
  if (missing.length > 0)
    return problem(
      `the recovery has ended, but the cluster no longer has ${firstFew(missing, 3)}. ${RESTART_HINT}`,
    );
  // The application may have returned to its source since an earlier recovery.
  const placement = emergencyPlacement({ ...execution, status: followed.execution.status });
  const isOrdered =
    (!isDone || live !== undefined) &&
    (await leaveOrder({ ...recovery, uncopiedData }, placement, spec, cli));
  const next = isRehearsal
    ? 'This was a rehearsal, so leave DNS as it is. The copy runs until you delete it, or its cluster.\n'
    : await nextSteps(spec, { cluster: target, isOrdered }, followed.execution, cli);
  const text = `\n${describeEnd(withoutDnsClaim(followed.execution, spec), 'text')}\n${next}`;
  return phase === 'Succeeded'
    ? done(text)
    : {
        ...problem('the recovery is incomplete: fix the failed steps, then run the same command again'),
        text,
      };
}

/** The execution ran without the scenario's DNS records, so it cannot know that users reach the application. */
function withoutDnsClaim(execution: ReadExecution, { dns }: DRScenarioSpec): ReadExecution {
  const conditions = execution.status.conditions?.map((condition) =>
    condition.type === 'Serving' && condition.status === 'True' && dns.records.length > 0
      ? {
          ...condition,
          status: 'Unknown' as const,
          message: 'the application is ready, but its DNS records have yet to be switched',
        }
      : condition,
  );
  return { ...execution, status: { ...execution.status, conditions } };
}

function warningsTo({ stderr }: CliContext): Log {
  let last = '';
  const warn: Log['warn'] = (_fields, message) => {
    if (message !== last) stderr(`warning: ${line(message)}\n`);
    last = message;
  };
  return { debug: () => undefined, info: () => undefined, warn, error: warn };
}

/** @throws KubeError */
async function nextSteps(
  { dns, source }: DRScenarioSpec,
  { cluster, isOrdered }: { readonly cluster: Cluster; readonly isOrdered: boolean },
  { status: { phase, steps = [] } }: ReadExecution,
  { signal }: CliContext,
): Promise<string> {
  const isComplete = phase === 'Succeeded';
  const isFenced = sourceStop(steps) !== undefined && !hasBegun(steps, 'Reopen');
  const order = isOrdered ? '. It fences itself if it reads its order in the bucket' : '';
  const records = await Promise.all(
    dns.records.map(async (record) => {
      const resolved = await resolveRecord(
        { record, side: 'recovery', region: { kind: 'available', cluster } },
        signal,
      );
      if (resolved.kind !== 'desired')
        return [`${record.hostname}: ${resolved.message}; run this command again to see its address`];
      const { hostname, ttl, targets } = resolved.desired;
      return targets.map(({ type, value }) => `${hostname}. ${ttl} IN ${type} ${value}`);
    }),
  );
  const changes =
    records.length === 0
      ? ''
      : announcement(
          `DNS was not changed. Set these records${isComplete ? '' : ' once the application works'}:`,
          records.flat(),
        );
  return `${changes}${isComplete ? `The move is recorded in ${cluster.name}. An operator that returns will keep it, and fence ${source.region} if it is permitted to.\n` : ''}${isFenced ? `${source.region} is fenced` : `Nothing has stopped the application in ${source.region}: keep traffic away from there until it is fenced${order}`}.\n`;
}
