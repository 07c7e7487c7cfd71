/**
 * Copies the Backup object of a finished backup to the recovery cluster. Velero would sync it there after one or two
 * minutes, which is too late for a failover.
 */
import type { KubeObject } from '../../../api/object.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { createIfAbsent } from '../../../kube/create-if-absent.ts';
import { KubeError } from '../../../kube/errors.ts';
import type { Log } from '../../../kube/log.ts';
import { copyOf } from './backup-request.ts';

/** A failure is only logged, because a missing copy only delays users of the `velero` CLI. */
export async function copyBackupObject(
  backup: KubeObject,
  recovery: Cluster,
  { log }: { readonly log: Log },
  signal: AbortSignal,
): Promise<void> {
  try {
    await createIfAbsent(copyOf(backup), recovery, signal);
  } catch (error) {
    if (!(error instanceof KubeError) || signal.aborted) throw error;
    log.warn(
      { cluster: recovery.name, backup: backup.metadata.name, problem: error.message },
      'failed to copy the Backup object; Velero will sync it to this cluster automatically',
    );
  }
}
