/** Decides from a PVC's Warning Events whether provisioning has failed or may still be in progress. Pure. */
import { textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';

/** The provisioner's Event reason. Others, such as policy engines, also emit Warnings about PVCs. */
const PROVISIONING_FAILED = 'ProvisioningFailed';

/**
 * Errors after which provisioning may still succeed. A call that exceeds the sidecar's timeout continues in the
 * driver and is retried. The codes are those that external-provisioner treats as "may still be in progress", except
 * ResourceExhausted: a real recovery could run out of space too. The last pattern is reported before the snapshot is
 * ready, because the PVC does not wait for that.
 */
const RETRYABLE_ERROR =
  /code = (Canceled|DeadlineExceeded|Aborted|Unavailable)\b|deadline exceeded|already in progress|\boperation\b.*\balready exists|\bsnapshot \S+ (is not ready|not bound)/i;

/**
 * @param warnings Events about the PVC, oldest first. The provisioner's latest one decides.
 * @returns why provisioning failed; undefined if the Events show no final failure
 */
export function provisioningFailure(warnings: readonly KubeObject[]): string | undefined {
  const last = warnings.filter((event) => textAt(event, 'reason') === PROVISIONING_FAILED).at(-1);
  const message = textAt(last, 'message');
  return message === undefined || RETRYABLE_ERROR.test(message) ? undefined : message;
}

/** The namespace of the chart's ServiceAccount in the recovery region. It may delete PVCs only there. */
export const CHECK_NAMESPACE = 'antipode-system';
