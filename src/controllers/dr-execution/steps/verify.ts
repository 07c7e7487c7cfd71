/** The verify step. It compares the restored databases, Services and custom resources with the source. */

import { parseRefKey } from '../../../api/object.ts';
import { between, seconds } from '../../../domain/base/time.ts';
import {
  type CheckedMember,
  type HealthFinding,
  type HealthState,
  judgeDatabases,
  judgeWithoutOperator,
} from '../../../domain/data/databases/cluster-health.ts';
import { podOfDatabase } from '../../../domain/data/databases/recognise.ts';
import { databasesIn } from '../../../domain/data/databases/test-coverage.ts';
import {
  hasNoRunningOperator,
  OPERATOR_STATUS_TIMEOUT,
} from '../../../domain/data/operators/operator-managed.ts';
import { mayUseCopiedSecrets } from '../../../domain/data/operators/secret-providers.ts';
import { readyEndpoints, servicesToCheck } from '../../../domain/data/readiness-baseline/endpoints.ts';
import { mountedIn, mountsPvc } from '../../../domain/data/volumes/pvc-users.ts';
import { isRollingOut } from '../../../domain/data/workloads/joint-start.ts';
import { compareOwner } from '../../../domain/executions/as-it-was.ts';
import {
  concludeVerification,
  membersToCheck,
  ownersToCheck,
  type Verification,
} from '../../../domain/executions/verify.ts';
import { readinessByRules } from '../../../domain/graph/user-rules/readiness.ts';
import { objectsOfUnit, type PointVolume } from '../../../domain/objects/point-format/point.ts';
import { kindOf } from '../../../domain/records/journal/plan-kind.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { subjectOf } from '../../../domain/records/journal/step-kinds.ts';
import { EXEC_CONCURRENCY } from '../../../replication/databases/find-databases.ts';
import { runScript } from '../../../replication/databases/run-script.ts';
import { isDrTestPoint } from '../../../replication/points/dr-test-point.ts';
import { listEndpointSlices } from '../../../system/kube/endpoint-slices.ts';
import { PODS } from '../../../system/kube/resource-types.ts';
import { outcomeOf } from '../../../system/request-outcome.ts';
import { withinDeadline } from '../../../system/runtime/deadline.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { ageOf, stepState } from '../cache.ts';
import { inRegion, type RestoreContext } from './in-region.ts';
import { ownedPods } from './owned-pods.ts';
import { checkLeaders, checkOf, doubtUncheckedLeaders, SCRIPT_TIMEOUT } from './replica-sets.ts';
import type { StepActions, StepContext } from './step.ts';
import { withRefill } from './with-refill.ts';

export const verify: StepActions = { act: attempt };

/** Below the deadline of a step's run, which would count as a failure. */
const ROUND_DEADLINE = seconds(70);

/** An unreachable cluster or store is a finding like any other, so that it cannot fail a failover. */
async function attempt(context: StepContext, signal: AbortSignal): Promise<Observation> {
  let observed: Observation | undefined;
  const round = withinDeadline(context.deps.clock, ROUND_DEADLINE, signal, (bounded) =>
    inRegion(context, bounded, async (restoring) => {
      const check = async () => conclude(await gather(restoring, bounded), context);
      observed = await withRefill(undefined, restoring, bounded, check);
      return observed;
    }),
  );
  const outcome = await outcomeOf(round, signal);
  const { message } = outcome.kind === 'done' ? outcome.value : outcome.error;
  const finding = {
    state: 'unreachable',
    message: `the application could not be checked: ${message}`,
  } as const;
  return observed ?? conclude({ findings: [finding], coversAllData: false }, context);
}

function conclude(verification: Verification, context: StepContext): Observation {
  const { step, world, cache, deps } = context;
  const now = deps.clock.tick();
  const memory = stepState(cache, step);
  // One failed request must not turn a broken database into a warning.
  if (verification.findings.some(({ state }) => state === 'broken')) memory.lastBroken = now;
  const waited =
    memory.lastBroken === undefined ? ageOf(cache, step.id, now) : between(memory.lastBroken, now);
  const result = concludeVerification(verification, world.plan, waited);
  if (result.kind === 'done' && verification.findings.some(({ state }) => state === 'unreachable'))
    doubtUncheckedLeaders(context);
  return result;
}

/** @throws KubeError */
async function gather(context: RestoreContext, signal: AbortSignal): Promise<Verification> {
  const { point, world, reader, target } = context;
  const mounted = mountedIn(point);
  const kind = kindOf(world.plan);
  const members = membersToCheck(point, world.acceptedSpec.replication.databases, kind);
  const checked = await inParallel(
    members,
    EXEC_CONCURRENCY,
    async ({ source, command }): Promise<CheckedMember[]> => {
      const { claim, container } = source;
      const { namespace = '' } = parseRefKey(claim) ?? {};
      const pod = podOfDatabase(source, (await reader.cluster.list(PODS, { namespace }, signal)).items);
      if (pod !== undefined) {
        const place = { namespace, name: pod.metadata.name, container };
        const result = await runScript(place, { command, timeout: SCRIPT_TIMEOUT }, target, signal);
        return [{ source, check: checkOf(result, source) }];
      }
      // A Restore leaves most workloads as they are, which may be stopped.
      if (mounted(claim) === 'no' || kind === 'Restore') return [];
      const problem = `no Pod mounts ${claim} in a container ${container}`;
      const failure = mounted(claim) === 'certainly' ? 'unreachable' : 'impossible';
      return [{ source, check: { kind: failure, problem } }];
    },
  );
  const omitted = isDrTestPoint(point) ? point.withoutOperator : undefined;
  const operated = [...(omitted?.workloads ?? [])].flatMap((key) => point.object(key) ?? []);
  const lacksOperator = ({ source }: CheckedMember): boolean => {
    const { namespace, name = '' } = parseRefKey(source.claim) ?? {};
    return operated.some((one) => one.metadata.namespace === namespace && mountsPvc(one, name));
  };
  const databases = judgeDatabases(checked.flat().filter((member) => !lacksOperator(member)));
  if (context.step.kind === 'VerifyData') return { findings: databases, coversAllData: false };
  const checkServices = (keys: readonly string[], failure: HealthState) =>
    inParallel(keys, EXEC_CONCURRENCY, async (key): Promise<HealthFinding> => {
      const { namespace = '', name = '' } = parseRefKey(key) ?? {};
      return readyEndpoints(await listEndpointSlices(target, namespace, name, signal)).length > 0
        ? { state: 'healthy', message: `${key} has endpoints` }
        : { state: failure, message: `${key} has no ready endpoint, unlike in the source` };
    });
  // A Service may be one for replicas, so its lack of endpoints does not show that the application is down.
  const services = await checkServices(servicesToCheck(point), 'degraded');
  // Until they have joined, every member may be a primary.
  if (databases.every(({ state }) => state !== 'broken')) checkLeaders(checked.flat(), context);
  const isChecked = new Map(members.map(({ id }, index) => [id, checked[index]?.length === 1]));
  const isCovered = (volume: PointVolume): boolean => {
    const results = [...databasesIn([volume]).keys()].map((id) => isChecked.get(id));
    return results.includes(true) && !results.includes(false);
  };
  // A Restore may select a PVC without the workload that mounts it.
  const used = (point.manifest.volumes ?? []).filter(
    ({ claim }) => kind === 'Restore' || mounted(claim) !== 'no',
  );
  return {
    findings: [
      ...databases,
      ...services,
      ...(await compareOwners(context, signal)),
      ...(await findRollouts(context, signal)),
      ...judgeDatabases(checked.flat().filter(lacksOperator), judgeWithoutOperator),
      ...(await checkServices(omitted?.services ?? [], 'unjoined')),
    ],
    coversAllData: checked.flat().length > 0 && used.every(isCovered),
  };
}

/** An operator restarts its Pods when their resource or Secret is restored, and a move must not end before that. @throws KubeError */
async function findRollouts(
  { point, world, reader }: RestoreContext,
  signal: AbortSignal,
): Promise<readonly HealthFinding[]> {
  if (world.plan.move === undefined) return [];
  const keys = point.manifest.objects
    .map(({ key }) => key)
    .filter((key) => key.startsWith('StatefulSet.apps/'));
  const sets = await inParallel(keys, EXEC_CONCURRENCY, (key) => reader.object(key, signal));
  return sets.flatMap((set, index) =>
    set !== undefined && isRollingOut(set)
      ? { state: 'changed', message: `${keys[index]} is restarting its Pods` }
      : [],
  );
}

/** The user has the last word on an object whose step was skipped, or which has a readiness rule. @throws KubeError */
async function compareOwners(
  context: RestoreContext,
  signal: AbortSignal,
): Promise<readonly HealthFinding[]> {
  const { point, world, reader, rules } = context;
  const kind = kindOf(world.plan);
  const skipped = new Set(
    world.steps
      .filter((step) => step.kind === 'Restore' && step.phase === 'Skipped')
      .flatMap((step) => objectsOfUnit(point.manifest, subjectOf(step)) ?? []),
  );
  const entries = ownersToCheck(point, kind).filter(({ key }) => !skipped.has(key));
  const found = await inParallel(
    entries,
    EXEC_CONCURRENCY,
    async (entry): Promise<readonly HealthFinding[]> => {
      const object = await reader.object(entry.key, signal);
      if (object === undefined) return [{ state: 'changed', message: `${entry.key} no longer exists` }];
      if (readinessByRules(rules, object) !== undefined) return [];
      const isExcused =
        hasNoRunningOperator(object, OPERATOR_STATUS_TIMEOUT, point) ||
        mayUseCopiedSecrets(object, OPERATOR_STATUS_TIMEOUT, point);
      const pods = entry.pods === undefined ? [] : await ownedPods(object, context, signal);
      return compareOwner({ entry, object, pods, isExcused }, kind === 'Test');
    },
  );
  return found.flat();
}
