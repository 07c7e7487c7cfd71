/** The prepare step of a DR test. It creates the test's namespaces and verifies their network isolation. */

import { parseRefKey } from '../../../api/object.ts';
import type { Observation } from '../../../domain/execution/reducer.ts';
import { type DrTestSandbox, isolate } from '../../../dr-test/isolate.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { KubeError } from '../../../kube/errors.ts';
import { isDrTestPoint } from '../../../replication/points/dr-test-point.ts';
import { restoreFinishedJobs } from '../../../replication/restore/run-once.ts';
import { getOne } from '../../../replication/volumes/kinds.ts';
import type { RestoreContext } from './in-region.ts';
import { describeUnapplied, isUnapplied, joinMessages } from './unapplied.ts';

/** @throws KubeError */
export async function prepareDrTest(context: RestoreContext, signal: AbortSignal): Promise<Observation> {
  const { engine, identity, target, point } = context;
  const sandbox = sandboxOf(context);
  if (sandbox === undefined) return { kind: 'failed', message: 'the plan has no DR test settings' };
  let isolation: Awaited<ReturnType<typeof isolate>>;
  try {
    isolation = await isolate(sandbox, target, signal);
  } catch (error) {
    if (!(error instanceof KubeError) || error.denial !== 'rbac') throw error;
    return { kind: 'failed', message: `${error.message}. ${drTestRbacHint(target.name)}` };
  }
  if (isolation.kind === 'waiting') return isolation;
  if (isolation.kind === 'open') return { kind: 'failed', message: isolation.message };
  const unapplied = (await engine.preflight(point, identity, target, signal)).filter(isUnapplied);
  if (unapplied.length > 0)
    return {
      kind: 'blocked',
      message: `${target.name} is not ready: ${joinMessages(unapplied.map(describeUnapplied))}`,
    };
  const isolationNote =
    sandbox.probeImage === undefined ? 'their isolation was not checked' : 'their isolation is verified';
  const notes = [
    ...(isDrTestPoint(point) ? await describeMissingClasses([...point.omitted.keys()], target, signal) : []),
    ...(await restoreFinishedJobs(
      { cluster: target, point, scenario: identity },
      [...sandbox.namespaces.keys()],
      signal,
    )),
  ];
  return {
    kind: 'done',
    message: `${sandbox.namespaces.size} namespaces are ready, and ${isolationNote}`,
    notes,
  };
}

/** The kinds that Pods or PVCs reference by name. */
const REFERENCED_KINDS = ['StorageClass.storage.k8s.io', 'RuntimeClass.node.k8s.io'];

/** Reports missing cluster-scoped objects that a failover would create but a DR test does not. @throws KubeError */
async function describeMissingClasses(
  keys: readonly string[],
  target: Cluster,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const wanted = keys.filter((key) => REFERENCED_KINDS.some((kind) => key.startsWith(`${kind}/`)));
  const found = await Promise.all(
    wanted.map(async (key) => {
      const ref = parseRefKey(key);
      return ref !== undefined && (await getOne(target, ref, ref, signal)) !== undefined;
    }),
  );
  return wanted
    .filter((_, index) => found[index] === false)
    .map(
      (key) =>
        `${key} is missing in ${target.name}. A failover creates it, but a DR test does not: apply it manually`,
    );
}

/** The remedy for any missing RBAC permission during a DR test. */
export const drTestRbacHint = (region: string): string =>
  `Set recovery.tests=true in the Helm release in ${region}`;

function sandboxOf({ world, point, deps }: RestoreContext): DrTestSandbox | undefined {
  const { plan, execution } = world;
  if (plan.drill === undefined || !isDrTestPoint(point)) return undefined;
  const { id, withoutIsolation } = plan.drill;
  const { namespace, name, object } = execution;
  return {
    id,
    namespaces: point.testNamespaces,
    owner: { namespace, name, uid: object.metadata.uid ?? '', objective: deps.objectiveUid },
    probeImage: withoutIsolation ? undefined : deps.probeImage,
  };
}
