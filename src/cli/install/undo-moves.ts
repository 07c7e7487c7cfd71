/** Undoes what moves have changed in the user's own objects, which no operator will do after `uninstall`. */
import { arrayAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { DEPLOYER_GROUPS, resumeCommand } from '../../domain/graph/gitops/deployers.ts';
import { placementIn } from '../../recovery/fencing/policy.ts';
import { wakePods } from '../../recovery/fencing/stop-pods.ts';
import { endSuspensions, isHeldBy, suspensionsOf } from '../../recovery/gitops/suspend.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { listOf } from '../../system/kube/requests.ts';
import { ADMISSION_POLICIES } from '../../system/kube/resource-types.ts';
import { type Run, removeAll, waitUntil } from './wait.ts';

/** A group of objects that `uninstall` removes or keeps together. */
export interface Item {
  readonly what: string;
  readonly objects: readonly KubeObject[];
  readonly isKept?: boolean;
  /** Default: the objects' names. */
  readonly details?: readonly string[];
  /** The operator creates these as it works, so the user agrees to all of them, and not to a list of names. */
  readonly isChanging?: boolean;
  /** Default: deletes the objects. */
  readonly remove?: (objects: readonly KubeObject[]) => Promise<void>;
}

/**
 * Restarts the Jobs, Pods and VMs that the fences have stopped, and makes their webhooks fail closed again. A policy
 * records what its fence has stopped, so it is deleted last.
 * @throws InstallError, KubeError
 */
export async function liftFences(cluster: Cluster, fences: readonly KubeObject[], run: Run): Promise<void> {
  const policies = fences.filter(({ kind }) => kind === ADMISSION_POLICIES.kind);
  const bindings = fences.filter((one) => !policies.includes(one));
  await removeAll(cluster, bindings, run);
  for (const policy of policies) {
    const { left, epoch = 0 } = placementIn(policy) ?? {};
    const rules = arrayAt(policy, 'spec', 'matchConstraints', 'resourceRules');
    if (left === undefined || !rules.some((rule) => arrayAt(rule, 'resources').includes('pods'))) continue;
    await waitUntil(run, async () => {
      try {
        return (await wakePods(cluster, { active: left, epoch }, run.signal))
          ? undefined
          : `Pods are still terminating in ${cluster.name}`;
      } catch (error) {
        // An API server enforces a deleted binding for a moment.
        if (error instanceof KubeError && error.denial === 'admission') return error.message;
        throw error;
      }
    });
  }
  await removeAll(cluster, policies, run);
}

/** A deployer that would undo a move is treated like a fence. @throws KubeError */
export async function suspensionItems(
  cluster: Cluster,
  keepsFences: boolean,
  { signal }: Run,
): Promise<readonly Item[]> {
  const lists = Object.entries(DEPLOYER_GROUPS).map(([kind, group]) =>
    listOf(cluster, { group, kind }, {}, signal),
  );
  const suspended = (await Promise.all(lists)).flat().filter((one) => suspensionsOf(one).length > 0);
  const held = suspended.filter((one) => suspensionsOf(one).some((label) => isHeldBy(one, label)));
  const remove = async (deployers: readonly KubeObject[]) => {
    for (const object of deployers) {
      const type = await cluster.typeFor(object, signal);
      if (type !== undefined) await endSuspensions(cluster, { type, object }, suspensionsOf(object), signal);
    }
  };
  const what = 'the suspension of Flux and Argo CD objects';
  return [
    { what, objects: suspended.filter((one) => !held.includes(one)), remove },
    {
      what: `${what} that would undo a move`,
      objects: held,
      remove,
      ...(keepsFences && {
        isKept: true,
        details: held.map((one) => `to end it: ${resumeCommand(one)}`),
      }),
    },
  ];
}
