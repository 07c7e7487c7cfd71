/** Decides from a PVC's Warning Events whether provisioning has failed or may still be in progress. Pure. */
import { textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { DriverProperties } from './drivers.ts';

/** The provisioner's Event reason. Others, such as policy engines, also emit Warnings about PVCs. */
const PROVISIONING_FAILED = 'ProvisioningFailed';

/**
 * Errors after which provisioning may still succeed. A call that exceeds the sidecar's timeout continues in the
 * driver and is retried. The codes are those that external-provisioner treats as "may still be in progress", except
 * ResourceExhausted: a real recovery could run out of space too.
 */
const RETRYABLE_ERROR =
  /code = (Canceled|DeadlineExceeded|Aborted|Unavailable)\b|deadline exceeded|already in progress|\boperation\b.*\balready exists/i;
/** A PVC does not wait for its snapshot. */
const SNAPSHOT_NOT_READY = /\bsnapshot \S+ (is not ready|not bound)/i;

/**
 * @param warnings Events about the PVC, oldest first. The provisioner's latest one decides.
 * @returns why provisioning failed; undefined if the Events show no final failure
 */
export function provisioningFailure(warnings: readonly KubeObject[]): string | undefined {
  const last = warnings.filter((event) => textAt(event, 'reason') === PROVISIONING_FAILED).at(-1);
  const message = textAt(last, 'message');
  return message === undefined || RETRYABLE_ERROR.test(message) || SNAPSHOT_NOT_READY.test(message)
    ? undefined
    : message;
}

/**
 * Whether the storage is working on a clone. Longhorn binds a clone first, and refuses to attach it until it is full.
 * @param events about the PVC and its Pod, oldest first
 */
export function isCloneInProgress(
  claim: KubeObject,
  events: readonly KubeObject[],
  clone: DriverProperties['clone'],
): boolean {
  const last = (reason: string) => events.findLast((event) => textAt(event, 'reason') === reason);
  const isRetryable = (event: KubeObject | undefined) => RETRYABLE_ERROR.test(textAt(event, 'message') ?? '');
  if (textAt(claim, 'status', 'phase') === 'Bound')
    return (
      clone === 'BlockCopy' &&
      isRetryable(last('FailedAttachVolume')) &&
      last('SuccessfulAttachVolume') === undefined
    );
  const failure = last(PROVISIONING_FAILED);
  // Without this Event no provisioner is running, or the Pod has no node.
  const hasStarted = last('Provisioning') !== undefined;
  return failure === undefined ? hasStarted : isRetryable(failure);
}
