/** Decides how long a database may stay locked. Pure. */
import { arrayAt, at, numberAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { DatabaseProfile } from '../../../api/v1alpha1/dr-scenario-databases.ts';
import { type Millis, millis, minutes, parseDuration, seconds } from '../../base/time.ts';

const DEFAULT_LIMIT = minutes(1);
/** A script that hangs is ended two seconds after its deadline. */
const RELEASE_SECONDS = 3;

/** Unless `maxHold` is set, a pause ends before a liveness probe that waits for the lock can restart a container. */
export function holdLimit({ maxHold = '', holdPausesWrites }: DatabaseProfile, pod: KubeObject): Millis {
  const limits = [...arrayAt(pod, 'spec', 'containers'), ...arrayAt(pod, 'spec', 'initContainers')]
    .map((container) => at(container, 'livenessProbe'))
    // The kernel answers a TCP probe, whatever the server does.
    .filter(
      (probe) => holdPausesWrites !== false && probe !== undefined && at(probe, 'tcpSocket') === undefined,
    )
    .map((probe) => {
      const timeout = numberAt(probe, 'timeoutSeconds') ?? 1;
      const period = Math.max(numberAt(probe, 'periodSeconds') ?? 10, timeout);
      const untilRestart = ((numberAt(probe, 'failureThreshold') ?? 3) - 1) * period + timeout;
      return seconds(Math.max(1, untilRestart - RELEASE_SECONDS));
    });
  return parseDuration(maxHold) ?? millis(Math.min(DEFAULT_LIMIT, ...limits));
}
