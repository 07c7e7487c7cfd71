/** The check step of a DR test or a planned move. A check is retried until it passes or times out. */

import { type KubeObject, parseRefKey } from '../../../api/object.ts';
import { counted, firstFew } from '../../../domain/base/first-few.ts';
import { fromRfc3339, millis, parseDuration, seconds } from '../../../domain/base/time.ts';
import {
  type Fingerprint,
  missingData,
  parseFingerprint,
  withoutIgnored,
} from '../../../domain/data/databases/fingerprint.ts';
import { isDoneByMover, type Location, locate } from '../../../domain/data/databases/online-backup.ts';
import { commandFor, type ScriptInput } from '../../../domain/data/databases/profiles.ts';
import { candidatesIn, podOfDatabase } from '../../../domain/data/databases/recognise.ts';
import { databasesIn } from '../../../domain/data/databases/test-coverage.ts';
import { drTestNamespace } from '../../../domain/data/transforms/test-namespaces.ts';
import { helperNamespace } from '../../../domain/executions/dr-test/isolation-helper.ts';
import { checkTimeout } from '../../../domain/executions/dr-test/timing.ts';
import { namespaceMapper } from '../../../domain/objects/namespace-mapping.ts';
import { namespaceOfCheck } from '../../../domain/records/access/spec.ts';
import { stepTimeoutOf } from '../../../domain/records/journal/pacing.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { subjectOf } from '../../../domain/records/journal/step-kinds.ts';
import { type CheckResult, isRetryableCheckError, runCheck } from '../../../recovery/dr-test/check.ts';
import { runOfProfile, runScript } from '../../../replication/databases/run-script.ts';
import { mayNeedArguments, withoutReferences } from '../../../replication/databases/server-arguments.ts';
import type { ExecTarget } from '../../../replication/hooks/exec-problems.ts';
import { PODS } from '../../../system/kube/resource-types.ts';
import { outcomeOf } from '../../../system/request-outcome.ts';
import { moveChecksHint } from '../../preflight/checks/guards.ts';
import { stepState } from '../cache.ts';
import { hookContextOf } from './after-restore.ts';
import { inRegion, type RestoreContext } from './in-region.ts';
import { drTestRbacHint } from './prepare-dr-test.ts';
import { profilesIn, type StepActions } from './step.ts';

/** Members of a cluster may still be catching up when their Pods are ready. */
const CATCH_UP_TIME = seconds(30);
const ATTEMPT_TIMEOUT = seconds(60);

interface Restored extends ScriptInput {
  readonly labels: KubeObject['metadata']['labels'];
  readonly target: ExecTarget;
  readonly expected: Fingerprint;
}

/**
 * Reads a restored database in a DR test. The step is applied once the fingerprint matches that of the source. The
 * engine's integrity check can take long, so it then runs in the background like a hook.
 * @throws KubeError
 */
export async function checkDatabase(
  context: RestoreContext,
  testId: string,
  signal: AbortSignal,
): Promise<Observation> {
  const { step, point, target: cluster } = context;
  const database = databasesIn(point.captured.volumes ?? []).get(subjectOf(step));
  const profile = profilesIn(context).find(({ name }) => name === database?.profile);
  if (database?.fingerprint === undefined || profile === undefined)
    return {
      kind: 'failed',
      message:
        'its profile is no longer in spec.replication.databases.profiles: add it again, or test a newer recovery point',
    };
  const { container, claim } = database;
  const { namespace: source = '', name: pvc } = parseRefKey(claim) ?? {};
  const namespace = drTestNamespace(testId, source);
  const { items } = await cluster.list(PODS, { namespace }, signal);
  const pod = podOfDatabase({ ...database, claim: `PersistentVolumeClaim/${namespace}/${pvc}` }, items);
  if (pod === undefined)
    return retry(`no Pod in ${namespace} mounts the PVC ${pvc} in a container ${container}`, context);
  const target = { namespace, name: pod.metadata.name, container };
  const expected = withoutIgnored(database.fingerprint, profile.ignore);
  const { labels } = pod.metadata;
  const restored = { ...database, profile, mode: 'Test', labels, target, expected } as const;
  const files =
    candidatesIn(pod, new Set([`PersistentVolumeClaim/${namespace}/${pvc}`]))
      .filter((one) => one.container === container)
      .map((one) => database.paths.map((path) => locate(path, one)))[0] ?? [];
  return step.appliedAt === undefined
    ? compare(restored, context, signal)
    : ((await checkWithMover(restored, { pod, files }, context, signal)) ??
        checkIntegrity(restored, context, signal));
}

const retry = (message: string, { age, world }: RestoreContext): Observation => ({
  kind: age < stepTimeoutOf(world.plan) ? 'waiting' : 'failed',
  message,
});

function describeMatch({ expected }: Restored): string {
  if (expected.length === 0) return 'the database answers, and the source had no data to compare';
  const names = expected.map(({ name }) => name);
  return `found the source's ${counted(names.length, 'item')} (${firstFew(names, 3)})`;
}

async function compare(
  restored: Restored,
  context: RestoreContext,
  signal: AbortSignal,
): Promise<Observation> {
  const run = { ...restored, timeout: ATTEMPT_TIMEOUT };
  const result = await runOfProfile('fingerprint', run, context.target, signal);
  if (!result) return { kind: 'failed', message: 'its profile no longer has a fingerprint script' };
  if (result.kind !== 'printed') return retry(`script fingerprint: ${result.problem}`, context);
  const missing = missingData(restored.expected, parseFingerprint(result.lines, restored));
  if (missing.length === 0) return { kind: 'applied', message: describeMatch(restored) };
  return {
    kind: context.age < CATCH_UP_TIME ? 'waiting' : 'failed',
    message: `the restored database lacks data that the source had: ${firstFew(missing, 3)}. Check that it opens the restored files. If the application itself removes an item, list it in spec.replication.databases.profiles[${restored.profile.name}].ignore`,
  };
}

const checkTimeoutOf = ({ profile }: Restored): string => profile.checkTimeout ?? '30m';

/** @returns undefined if the profile's script has to run instead */
async function checkWithMover(
  restored: Restored,
  { pod, files }: { readonly pod: KubeObject; readonly files: readonly (Location | undefined)[] },
  context: RestoreContext,
  signal: AbortSignal,
): Promise<Observation | undefined> {
  const { mover, identity, target: region, point, world, cache, step, deps } = context;
  const { profile } = restored;
  if (!isDoneByMover('check', profile) || stepState(cache, step).isCheckedByScript) return undefined;
  if (!files.every((file) => file !== undefined)) return undefined;
  const { volumes } = world.acceptedSpec.replication;
  const request = { region, pod, files, volumes, point: point.manifest.name };
  const state = await mover.checkSqlite?.(request, identity, signal);
  if (state === undefined || state.kind === 'unavailable') {
    stepState(cache, step).isCheckedByScript = true;
    return undefined;
  }
  if (state.kind === 'passed')
    return { kind: 'done', message: `${describeMatch(restored)}; the integrity check passed` };
  if (state.kind === 'starting') return retry(state.message, context);
  if (state.kind === 'failed') return { kind: 'failed', message: state.message };
  const timeout = checkTimeoutOf(restored);
  // As with a script, the time of the check does not count against the step's timeout.
  stepState(cache, step).triedSince = deps.clock.tick();
  return deps.clock.now() - (fromRfc3339(step.appliedAt) ?? 0) < (parseDuration(timeout) ?? 0)
    ? { kind: 'waiting', message: state.message }
    : {
        kind: 'failed',
        message: `the integrity check took more than ${timeout}: raise checkTimeout in the profile`,
      };
}

async function checkIntegrity(
  restored: Restored,
  context: RestoreContext,
  signal: AbortSignal,
): Promise<Observation> {
  const { profile, labels, target } = restored;
  const [command, matched] = [commandFor('check', restored), describeMatch(restored)];
  if (command === undefined)
    return { kind: 'done', message: `${matched}; its profile has no integrity check` };
  const hook = {
    name: `${profile.name}-integrity`,
    when: 'AfterRestore',
    namespace: target.namespace,
    podSelector: { ...labels },
    container: target.container,
    timeout: checkTimeoutOf(restored),
    onFailure: 'Fail',
  } as const;
  const [outcome] = hookContextOf(context).run([{ ...hook, command: [...withoutReferences(command)] }]) ?? [];
  if (outcome === undefined) return { kind: 'waiting', message: `${matched}; checking the integrity` };
  // A hook is not given the server's arguments.
  const second =
    outcome.kind !== 'succeeded' && mayNeedArguments(command)
      ? await runScript(target, { command, timeout: ATTEMPT_TIMEOUT }, context.target, signal)
      : undefined;
  if (outcome.kind === 'succeeded' || second?.kind === 'printed')
    return { kind: 'done', message: `${matched}; the integrity check passed` };
  return { kind: outcome.again ? 'blocked' : 'failed', message: second?.problem ?? outcome.message };
}

export const check: StepActions = {
  act: (context, signal) => inRegion(context, signal, (restoring) => attemptCheck(restoring, signal)),
};

async function attemptCheck(context: RestoreContext, signal: AbortSignal): Promise<Observation> {
  const { step, world, target, point, age } = context;
  const { drill, checks = drill?.checks } = world.plan;
  const wanted = checks?.find(({ name }) => name === subjectOf(step));
  if (drill?.data?.checks.includes(subjectOf(step))) return checkDatabase(context, drill.id, signal);
  if (wanted === undefined) return { kind: 'failed', message: 'the plan has no such check' };
  if (drill?.peers !== undefined && !drill.namespaces.includes(namespaceOfCheck(wanted)))
    return { kind: 'failed', message: 'a check may use only the namespaces of its own scenario' };
  const place = {
    target,
    ...(drill === undefined
      ? {
          namespaceOf: namespaceMapper(world.acceptedSpec),
          productionRun: world.execution.object.metadata.uid ?? '',
        }
      : {
          namespaceOf: (namespace: string) => drTestNamespace(drill.id, namespace),
          ...(drill.guard && { helperNamespace: helperNamespace(drill.id) }),
        }),
    object: (key: string) => point.object(key),
  };
  const remaining = millis(checkTimeout(wanted) - age);
  const outcome = await outcomeOf(runCheck(wanted, remaining, place, signal), signal);
  if (outcome.kind === 'refused' && outcome.from === 'cluster' && !isRetryableCheckError(outcome.error)) {
    const hint = drill === undefined ? moveChecksHint : drTestRbacHint;
    return { kind: 'failed', message: `${outcome.error.message}. ${hint(target.name)}` };
  }
  const result: CheckResult =
    outcome.kind === 'done' ? outcome.value : { kind: 'not-yet', message: outcome.error.message };
  if (result.kind === 'good') return { kind: 'done', message: result.message };
  const isOver = result.kind === 'bad' || remaining <= 0;
  return { kind: isOver ? 'failed' : 'waiting', message: result.message };
}
