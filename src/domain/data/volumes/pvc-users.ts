/** Which Pods use a PVC, and whether the scenario's hooks prepare them for a copy. Pure. */
import { arrayAt, at, textAt } from '../../../api/fields.ts';
import { type KubeObject, parseRefKey } from '../../../api/object.ts';
import type { HookSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { ordinalsOf } from '../../graph/infer/storage.ts';
import { isCustomResource } from '../../objects/kinds.ts';
import { matches } from '../../objects/labels.ts';
import { claimNamesOf, keepsPodsRunning, podTemplatesOf } from '../../objects/pod-template.ts';
import { isScheduled } from '../../objects/status.ts';
import type { RestoredPoint } from '../readiness-baseline/endpoints.ts';

/** @param pods the Pods in the PVC's namespace */
export const podsUsingPvc = (pvcName: string, pods: readonly KubeObject[]): readonly KubeObject[] =>
  pods.filter((pod) => isScheduled(pod) && claimNamesOf(at(pod, 'spec')).includes(pvcName));

export const selects = ({ namespace, podSelector }: HookSpec, { metadata }: KubeObject): boolean =>
  namespace === metadata.namespace && matches({ matchLabels: podSelector }, metadata.labels ?? {});

/** Whether every Pod is selected by one of the hooks. */
const cover = (hooks: readonly HookSpec[], users: readonly KubeObject[]): boolean =>
  users.length > 0 && users.every((pod) => hooks.some((hook) => selects(hook, pod)));

/** Returns the kind of hook that runs before the capture in every Pod that uses the PVC. One that may fail does not count. */
export function preparingHook(
  users: readonly KubeObject[],
  hooks: readonly HookSpec[],
): 'HeldHook' | 'Hook' | undefined {
  const required = hooks.filter(({ when, onFailure }) => when === 'BeforeCapture' && onFailure === 'Fail');
  const held = required.filter(({ hold, freezeGuest }) => (hold ?? freezeGuest) !== undefined);
  if (cover(held, users)) return 'HeldHook';
  return cover(required, users) ? 'Hook' : undefined;
}

export function hasHookBeforeCapture(users: readonly KubeObject[], hooks: readonly HookSpec[]): boolean {
  const before = hooks.filter(({ when }) => when === 'BeforeCapture');
  return users.some((pod) => cover(before, [pod]));
}

/** Whether hooks keep all these Pods from writing. A command that has ended and that nothing undoes cannot do that. */
export function areQuiesced(users: readonly KubeObject[], hooks: readonly HookSpec[]): boolean {
  const undoing = hooks.filter(({ when }) => when === 'AfterCapture');
  return (
    users.length > 0 &&
    users.every((pod) => {
      const kind = preparingHook([pod], hooks);
      return kind === 'HeldHook' || (kind === 'Hook' && cover(undoing, [pod]));
    })
  );
}

/** `possibly`: the namespace has a custom resource, whose operator may create any Pod. */
export type Mounted = 'certainly' | 'possibly' | 'no';

/** @returns a function of a PVC's key in the restored point */
export function mountedIn(point: RestoredPoint): (claim: string) => Mounted {
  const workloads = point.manifest.objects
    .flatMap(({ key }) => (/^(ConfigMap|Secret)\//.test(key) ? [] : (point.object(key) ?? [])))
    .filter(
      (object) => keepsPodsRunning(object) && (isCustomResource(object) || podTemplatesOf(object).length > 0),
    );
  const byNamespace = Map.groupBy(workloads, ({ metadata }) => metadata.namespace);
  return (claim) => {
    const { namespace, name = '' } = parseRefKey(claim) ?? {};
    const candidates = byNamespace.get(namespace) ?? [];
    if (candidates.some((object) => mountsPvc(object, name))) return 'certainly';
    return candidates.some(isCustomResource) ? 'possibly' : 'no';
  };
}

/** @param pvc the name of a PVC in the workload's namespace */
export function mountsPvc(workload: KubeObject, pvc: string): boolean {
  if (podTemplatesOf(workload).some(({ spec }) => claimNamesOf(spec).includes(pvc))) return true;
  const [, stem, ordinal] = /^(.+)-(\d+)$/.exec(pvc) ?? [];
  const { end } = ordinalsOf(workload);
  return (
    Number(ordinal) < end &&
    arrayAt(workload, 'spec', 'volumeClaimTemplates').some(
      (template) => stem === `${textAt(template, 'metadata', 'name')}-${workload.metadata.name}`,
    )
  );
}
