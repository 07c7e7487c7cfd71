/**
 * Decides how to stop a Pod whose `preStop` hook may wait for its peers. A fence stops those too and lets none return,
 * so such a hook never ends. Pure.
 */

import { arrayAt, at, numberAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { type Millis, minutes } from '../../base/time.ts';

/** A grace period up to this is an estimate of the shutdown. With a hook, a longer one is meant as "until it is safe". */
const MAX_HONOURED_SECONDS = 3600;

/**
 * Returns the shorter grace period to delete a Pod with, if it needs one. A Pod without a hook always keeps its own,
 * because it gets its signal at once, and a database may need long for a clean shutdown.
 * @param timeout of the step that waits for the Pod. The hook gets half of it.
 */
export function shortenedGracePeriod(pod: KubeObject, timeout: Millis = minutes(5)): number | undefined {
  const grace =
    numberAt(pod, 'metadata', 'deletionGracePeriodSeconds') ??
    numberAt(pod, 'spec', 'terminationGracePeriodSeconds');
  const hasHook = ['containers', 'initContainers']
    .flatMap((list) => arrayAt(pod, 'spec', list))
    .some((container) => at(container, 'lifecycle', 'preStop') !== undefined);
  const limit = Math.ceil(timeout / 2000);
  return hasHook && (grace ?? 0) > Math.max(MAX_HONOURED_SECONDS, limit) ? limit : undefined;
}

/** RabbitMQ's operator sets this label before it stops all members. Their hook then returns, and they shut down cleanly. */
export const SKIP_HOOK_LABEL = 'skipPreStopChecks';

export const readsSkipLabel = (pod: KubeObject): boolean =>
  arrayAt(pod, 'spec', 'volumes')
    .flatMap((volume) => arrayAt(volume, 'downwardAPI', 'items'))
    .some((item) => textAt(item, 'fieldRef', 'fieldPath') === `metadata.labels['${SKIP_HOOK_LABEL}']`);
