/** The prepare step of a DR test. It creates the test's namespaces and verifies their network isolation. */

import { arrayAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey, parseRefKey } from '../../../api/object.ts';
import { alike } from '../../../domain/base/alike.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { controllersOfKind } from '../../../domain/data/platform/controllers.ts';
import { namespacesOf } from '../../../domain/data/transforms/test-namespaces.ts';
import { distinct } from '../../../domain/data/volumes/scheduling.ts';
import { egressWarnings } from '../../../domain/executions/dr-test/allowed-egress.ts';
import { confinedClients } from '../../../domain/executions/dr-test/api-clients.ts';
import { canGuard } from '../../../domain/executions/dr-test/isolation-guard.ts';
import { jointNetwork } from '../../../domain/executions/dr-test/joint-network.ts';
import { operatorPolicy } from '../../../domain/executions/dr-test/network-policies.ts';
import { changedNameWarnings } from '../../../domain/executions/dr-test/test-names.ts';
import { isCustomResource, kindOf } from '../../../domain/objects/kinds.ts';
import { podTemplatesOf } from '../../../domain/objects/pod-template.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { type DrTestSandbox, isolate } from '../../../recovery/dr-test/isolate.ts';
import { isDrTestPoint } from '../../../replication/points/dr-test-point.ts';
import { restoreFinishedJobs } from '../../../replication/restore/run-once.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { createIfAbsent, getOne } from '../../../system/kube/requests.ts';
import { SECRETS } from '../../../system/kube/resource-types.ts';
import { outcomeOf } from '../../../system/request-outcome.ts';
import { readPlatform } from '../../dr-scenario/feasibility/platform-survey.ts';
import { jointNamespaces } from '../group/members.ts';
import type { RestoreContext } from './in-region.ts';
import { describeUnapplied, isUnapplied, joinMessages } from './unapplied.ts';

/** @throws KubeError */
export async function prepareDrTest(context: RestoreContext, signal: AbortSignal): Promise<Observation> {
  const { engine, identity, target, point, deps, world } = context;
  const secretKey = world.plan.drill?.guard?.pullSecret === undefined ? undefined : deps.probePullSecret;
  const pullSecret = secretKey && (await getOne(deps.objective, SECRETS, secretKey, signal));
  if (secretKey !== undefined && pullSecret === undefined) {
    const message = `Secret ${secretKey.namespace}/${secretKey.name} does not exist in the objective cluster: create it, or clear the chart's tests.probePullSecret`;
    return { kind: 'failed', message };
  }
  const objects = point.manifest.objects.flatMap(({ key }) => (mayRunPods(key) && point.object(key)) || []);
  const { partOf } = world.execution.spec;
  const tested = partOf && (await jointNamespaces(partOf, deps, signal));
  if (partOf !== undefined && tested === undefined)
    return { kind: 'failed', message: `the joint test ${partOf.name} has ended` };
  const sandbox = sandboxOf(context, objects, pullSecret, tested);
  if (sandbox === undefined) return { kind: 'failed', message: 'the plan has no DR test settings' };
  const outcome = await outcomeOf(isolate(sandbox, target, signal), signal);
  if (outcome.kind === 'refused' && outcome.from === 'cluster' && outcome.error.denial === 'rbac')
    return { kind: 'failed', message: `${outcome.error.message}. ${drTestRbacHint(target.name)}` };
  if (outcome.kind !== 'done') throw outcome.error;
  const isolation = outcome.value;
  if (isolation.kind === 'waiting') return isolation;
  if (isolation.kind === 'open') return { kind: 'failed', message: isolation.message };
  const unapplied = (await engine.preflight(point, identity, target, signal)).filter(isUnapplied);
  if (unapplied.length > 0)
    return {
      kind: 'blocked',
      message: `${target.name} is not ready: ${joinMessages(unapplied.map(describeUnapplied))}`,
    };
  // Many operators report a resource as ready only once they have connected to its Pods.
  const resources = objects.filter(isCustomResource);
  for (const [resource] of alike(resources, (one) => [kindOf(one), one.metadata.namespace])) {
    const type = await target.typeFor(resource, signal);
    const platform = await readPlatform(target, { clock: deps.clock, signal });
    for (const { workload } of type === undefined ? [] : controllersOfKind(platform, type))
      await createIfAbsent(operatorPolicy(resource, sandbox.id, workload), target, signal);
  }
  const unproven = isDrTestPoint(point) ? changedNameWarnings(point.changedNames) : [];
  context.record({
    notes: [...egressWarnings(sandbox.egress), ...unproven, ...(sandbox.joint?.warnings ?? [])],
  });
  const isUnverified = world.plan.drill?.withoutIsolation === true;
  const isolationNote = isUnverified ? 'their isolation was not checked' : 'their isolation is verified';
  const restoring = { cluster: target, point, scenario: identity };
  const notes = [
    ...(isUnverified ? [] : describeUnguarded(objects)),
    ...(isDrTestPoint(point) ? await describeMissingClasses([...point.omitted.keys()], target, signal) : []),
    ...(await restoreFinishedJobs(restoring, [...sandbox.namespaces.keys()], signal)),
  ];
  return {
    kind: 'done',
    message: `${sandbox.namespaces.size} namespaces are ready, and ${isolationNote}`,
    notes,
  };
}

/** Avoids decoding the kinds that are numerous or large. */
const mayRunPods = (key: string): boolean => !/^(ConfigMap|Secret)\//.test(key);

/** Reports the objects whose Pods do not wait for their isolation. Any custom resource may create Pods. */
function describeUnguarded(objects: readonly KubeObject[]): readonly string[] {
  const keys = objects
    .filter((object) => isCustomResource(object) || podTemplatesOf(object).length > 0)
    .filter((object) => !canGuard(object))
    .map(objectKey);
  if (keys.length === 0) return [];
  return [
    `the Pods of ${firstFew(keys, 5)} do not wait for their NetworkPolicy, so some network plugins let them connect out as they start`,
  ];
}

const tolerationsOf = (objects: readonly KubeObject[]): readonly unknown[] =>
  distinct(objects.flatMap(podTemplatesOf).flatMap(({ spec }) => arrayAt(spec, 'tolerations')));

/** The kinds that Pods or PVCs reference by name. */
const REFERENCED_KINDS = ['StorageClass.storage.k8s.io', 'RuntimeClass.node.k8s.io'];

/** Reports missing cluster-scoped objects that a failover would create but a DR test does not. @throws KubeError */
async function describeMissingClasses(
  keys: readonly string[],
  target: Cluster,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const wanted = keys.filter((key) => REFERENCED_KINDS.some((kind) => key.startsWith(`${kind}/`)));
  const notes = wanted.map(async (key) => {
    const ref = parseRefKey(key);
    return ref && (await getOne(target, ref, ref, signal))
      ? []
      : `${key} is missing in ${target.name}. A failover creates it, but a DR test does not: apply it manually`;
  });
  return (await Promise.all(notes)).flat();
}

/** The remedy for any missing RBAC permission during a DR test. */
export const drTestRbacHint = (region: string): string =>
  `Set recovery.tests=true in the Helm release in ${region}`;

function sandboxOf(
  { world, point, deps }: RestoreContext,
  objects: readonly KubeObject[],
  pullSecret: KubeObject | undefined,
  tested: readonly string[] | undefined,
): DrTestSandbox | undefined {
  const { plan, execution } = world;
  if (plan.drill === undefined || !isDrTestPoint(point)) return undefined;
  const { id, withoutIsolation, guard, allowEgress = [] } = plan.drill;
  const { namespace, name, object } = execution;
  return {
    id,
    namespaces: point.testNamespaces,
    joint: tested && {
      ...jointNetwork({
        id,
        team: namespace,
        namespaces: plan.drill.namespaces,
        resources: world.acceptedSpec.resources,
        point: point.original,
      }),
      aliases: namespacesOf({ id, namespaces: [...tested] }),
    },
    owner: {
      namespace,
      name,
      uid: object.metadata.uid ?? '',
      ...execution.spec.partOf,
      objective: deps.objectiveUid,
    },
    aliases: point.aliases,
    egress: allowEgress,
    apiClients: confinedClients(objects, point.apiClients),
    probe:
      withoutIsolation && guard === undefined
        ? undefined
        : { image: deps.probeImage, tolerations: tolerationsOf(objects), pullSecret, withoutIsolation },
  };
}
