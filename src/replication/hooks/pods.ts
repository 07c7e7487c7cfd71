/** Finds the Pods that a hook runs in, and explains why if there are none. */

import { arrayAt, at, textAt } from '../../api/fields.ts';
import { isPresent, type KubeObject } from '../../api/object.ts';
import type { HookSpec } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import { counted } from '../../domain/base/first-few.ts';
import { controllerNamed, VMI } from '../../domain/objects/kubevirt/kinds.ts';
import { selectorText } from '../../domain/objects/labels.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { PODS } from '../../system/kube/resource-types.ts';

/** The maximum number of Pods that a message names. */
export const MAX_LISTED_HOOK_PODS = 3;

/** The container that a command runs in. */
export interface HookExecTarget {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly container: string;
  /** Whether the Pod is being deleted. */
  readonly isTerminating: boolean;
  /** For a KubeVirt launcher Pod: the name of its VirtualMachineInstance. */
  readonly instance?: string | undefined;
}

/** `again`: a matching Pod may appear later. */
interface NoPods {
  readonly problem: string;
  readonly again: boolean;
  /** Whether no matching Pod is running. */
  readonly isIdle?: true;
}

type HookSelector = Pick<HookSpec, 'namespace' | 'podSelector' | 'when' | 'container'>;

/**
 * Returns the running Pods that match the hook, or why there are none. Terminating Pods count only for AfterCapture
 * hooks, because a frozen Pod cannot shut down.
 * @throws KubeError
 */
export async function podsFor(
  hook: HookSelector,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<{ readonly pods: readonly HookExecTarget[] } | NoPods> {
  const { namespace, podSelector, when } = hook;
  const labelSelector = selectorText(podSelector);
  const { items } = await cluster.list(PODS, { namespace, labelSelector }, signal);
  const where = `namespace ${namespace} of ${cluster.name}`;
  // Without a Pod, an AfterCapture hook has nothing to undo.
  const again = when !== 'AfterCapture';
  if (items.length === 0)
    return {
      problem: `no Pod in ${where} has the labels ${labelSelector}: correct its podSelector or namespace, or remove the hook`,
      again,
      isIdle: true,
    };
  const running = items.filter((pod) => isRunning(pod) && (when === 'AfterCapture' || isPresent(pod)));
  if (running.length === 0)
    return {
      problem: `none of the ${counted(items.length, 'Pod')} with the labels ${labelSelector} in ${where} is running (${phasesOf(items)})`,
      again: true,
      isIdle: true,
    };
  const pods = running.flatMap((pod) => execTargetIn(pod, hook.container) ?? []);
  if (pods.length > 0) return { pods };
  const containers = [...new Set(running.flatMap(containersOf))].toSorted().join(', ');
  return {
    problem: `no Pod with the labels ${labelSelector} in ${where} has a container ${hook.container}: set container to one of ${containers}`,
    again,
  };
}

const isRunning = (pod: KubeObject): boolean => textAt(pod, 'status', 'phase') === 'Running';

function phasesOf(pods: readonly KubeObject[]): string {
  const phase = (pod: KubeObject): string =>
    isPresent(pod) ? (textAt(pod, 'status', 'phase') ?? 'Unknown') : 'Terminating';
  return pods
    .slice(0, MAX_LISTED_HOOK_PODS)
    .map((pod) => `${pod.metadata.name} is ${phase(pod)}`)
    .join(', ');
}

const containersOf = (pod: KubeObject): readonly string[] =>
  arrayAt(at(pod, 'spec'), 'containers').flatMap((container) => textAt(container, 'name') ?? []);

/** The container that `kubectl exec` would choose in a Pod with sidecars. */
const defaultContainer = ({ metadata }: KubeObject): string | undefined =>
  metadata.annotations?.['kubectl.kubernetes.io/default-container'];

export function execTargetIn(pod: KubeObject, requested: string | undefined): HookExecTarget | undefined {
  const names = containersOf(pod);
  const existing = (container: string | undefined) => names.find((name) => name === container);
  const container =
    requested === undefined ? (existing(defaultContainer(pod)) ?? names[0]) : existing(requested);
  const { namespace = '', name, uid = name } = pod.metadata;
  if (container === undefined) return undefined;
  const instance = controllerNamed(pod, VMI);
  return { namespace, name, uid, container, isTerminating: !isPresent(pod), instance };
}
