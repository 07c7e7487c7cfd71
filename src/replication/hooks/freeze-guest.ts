/** Freezes and unfreezes the file systems of a KubeVirt guest, through the launcher Pod's VirtualMachineInstance. */

import type { HookSpec } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import type { Millis } from '../../domain/base/time.ts';
import { unfreezeTimeoutOf } from '../../domain/graph/kubevirt/freeze.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { VMI_ACTIONS } from '../../system/kube/resource-types.ts';
import { isRejection } from '../../system/request-outcome.ts';
import type { HookExecTarget } from './pods.ts';

export interface GuestResult {
  /** Undefined if the request succeeded. */
  readonly problem: string | undefined;
  readonly again: boolean;
}

const DONE: GuestResult = { problem: undefined, again: false };

/** Freezes the guest for a BeforeCapture hook, and unfreezes it otherwise. Both are idempotent. */
export async function freezeOrUnfreeze(
  { namespace, name: pod, instance: name }: HookExecTarget,
  hook: HookSpec,
  timeout: Millis,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<GuestResult> {
  const isFreeze = hook.when === 'BeforeCapture';
  if (name === undefined) {
    const problem = `Pod ${pod} does not run a virtual machine: change podSelector to match only launcher Pods`;
    return isFreeze ? { problem, again: false } : DONE;
  }
  const subresource = isFreeze ? 'freeze' : 'unfreeze';
  // KubeVirt reads a Go duration, which has no days.
  const body = isFreeze ? { unfreezeTimeout: `${Math.ceil(unfreezeTimeoutOf(hook) / 1000)}s` } : {};
  try {
    await cluster.putSubresource(
      VMI_ACTIONS,
      { namespace, name },
      { subresource, body, timeout, isRelease: !isFreeze },
      signal,
    );
    return DONE;
  } catch (error) {
    signal.throwIfAborted();
    if (!(error instanceof KubeError)) throw error;
    // An instance that is gone or no longer running is not frozen.
    if (!isFreeze && (error.code === 'NotFound' || error.code === 'Conflict')) return DONE;
    const remedy =
      error.denial === 'rbac'
        ? `Set hooks.enabled=true in the chart's release in ${cluster.name}`
        : 'Check that the QEMU guest agent runs in it';
    const problem = `could not ${subresource} the guest of ${name}: ${error.message}. ${remedy}`;
    return { problem, again: !isRejection(error) };
  }
}
