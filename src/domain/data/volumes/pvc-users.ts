/** Which Pods use a PVC, and whether the scenario's hooks prepare them for a copy. Pure. */

import { at } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { HookSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { matches } from '../../objects/labels.ts';
import { isScheduled } from '../../objects/pod-phase.ts';
import { claimNamesOf } from '../../objects/pod-template.ts';

/** @param pods the Pods in the PVC's namespace */
export const podsUsingPvc = (pvcName: string, pods: readonly KubeObject[]): readonly KubeObject[] =>
  pods.filter((pod) => isScheduled(pod) && claimNamesOf(at(pod, 'spec')).includes(pvcName));

/** Whether every Pod is selected by one of the hooks. */
const cover = (hooks: readonly HookSpec[], users: readonly KubeObject[]): boolean =>
  users.length > 0 &&
  users.every(({ metadata }) =>
    hooks.some(
      ({ namespace, podSelector }) =>
        namespace === metadata.namespace && matches({ matchLabels: podSelector }, metadata.labels ?? {}),
    ),
  );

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
