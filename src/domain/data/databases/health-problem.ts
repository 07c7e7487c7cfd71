/** Reports a database that is down, which it can be while its Pods are ready and its copies are current. Pure. */
import type { VolumeStatus } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { firstFew } from '../../base/first-few.ts';
import type { Observed } from '../../records/scenario/observed-problems.ts';
import { pvcNameFromKey } from '../volumes/unprotected.ts';

export function databaseProblem(volumes: readonly VolumeStatus[] = []): Observed | undefined {
  const failing = volumes.flatMap(({ claim, database }) =>
    database?.unhealthy === true ? `${database.profile} on PVC ${pvcNameFromKey(claim)}` : [],
  );
  if (failing.length === 0) return undefined;
  return {
    reason: 'HealthCheckFailed',
    message: `the health check failed in the last capture for ${firstFew(failing, 5)}. The database may be down, and may not recover from that copy. Read the PVC's warning and the Pod's logs, repair it, then run kubectl dr capture`,
  };
}
