/** Which Pods use a PVC, and whether the scenario's hooks prepare them for a copy. Pure. */

import { at, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import type { HookSpec } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import { matches } from '../graph/labels.ts';
import { claimNamesOf } from '../mover/scheduling.ts';
import { hasTerminated } from '../pod-phase.ts';

/** @param pods the Pods in the PVC's namespace */
export const podsUsingPvc = (pvcName: string, pods: readonly KubeObject[]): readonly KubeObject[] =>
  pods.filter(
    (pod) =>
      textAt(pod, 'spec', 'nodeName') !== undefined &&
      !hasTerminated(pod) &&
      claimNamesOf(at(pod, 'spec')).includes(pvcName),
  );

/** Whether a hook runs before the capture in every Pod that uses the PVC. A hook that may fail does not count. */
export const areQuiesced = (users: readonly KubeObject[], hooks: readonly HookSpec[]): boolean =>
  users.length > 0 &&
  users.every(({ metadata }) =>
    hooks.some(
      ({ when, onFailure, namespace, podSelector }) =>
        when === 'BeforeCapture' &&
        onFailure === 'Fail' &&
        namespace === metadata.namespace &&
        matches({ matchLabels: podSelector }, metadata.labels ?? {}),
    ),
  );
