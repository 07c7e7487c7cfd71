/**
 * Checks that Velero is installed in a cluster and that its BackupStorageLocation matches the scenario's store. The
 * other region would never see a backup that was written elsewhere. The whole engine throws this file's VeleroProblem.
 */
import { textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import type { Cluster, ResourceType } from '../../system/kube/cluster.ts';
import { GROUP, type VeleroSettings } from './settings.ts';

export type VeleroKind = 'Backup' | 'Restore' | 'DeleteBackupRequest' | 'BackupStorageLocation';

/** @throws VeleroProblem, KubeError */
export async function veleroType(
  cluster: Cluster,
  kind: VeleroKind,
  signal: AbortSignal,
): Promise<ResourceType> {
  const type = await cluster.typeFor({ group: GROUP, kind }, signal);
  if (type !== undefined) return type;
  throw new VeleroProblem(
    `${cluster.name} does not serve ${kind} of ${GROUP}: install Velero there, or set replication.engine to native`,
  );
}

/**
 * @param use `write` to create or delete backups; a restore needs only `read`, although its log is written there
 * @throws VeleroProblem, KubeError
 */
export async function checkLocation(
  cluster: Cluster,
  settings: VeleroSettings,
  use: 'read' | 'write',
  signal: AbortSignal,
): Promise<void> {
  const type = await veleroType(cluster, 'BackupStorageLocation', signal);
  const { namespace, storageLocation: name } = settings;
  const location = await cluster.get(type, { namespace, name }, signal);
  const problem = locationProblem(location, settings, cluster.name, use);
  if (problem !== undefined) throw problem;
}

/** Returns the problem with a BackupStorageLocation, or undefined if it is usable. Pure. */
export function locationProblem(
  location: KubeObject | undefined,
  { namespace, storageLocation, bucket, prefix }: VeleroSettings,
  cluster: string,
  use: 'read' | 'write',
): VeleroProblem | undefined {
  const subject = `BackupStorageLocation ${namespace}/${storageLocation} in ${cluster}`;
  if (location === undefined)
    return new VeleroProblem(
      `there is no ${subject}: create it on bucket ${bucket} with prefix ${prefix}, or correct replication.velero`,
    );
  const actual = describeBucket(textAt(location, 'spec', 'objectStorage', 'bucket'), prefixOf(location));
  const wanted = describeBucket(bucket, prefix);
  if (actual !== wanted)
    return new VeleroProblem(
      `${subject} uses ${actual}, but replication.store.s3 requires ${wanted}: change one of them to match`,
    );
  if (use === 'write' && textAt(location, 'spec', 'accessMode') === 'ReadOnly')
    return new VeleroProblem(
      `${subject} is ReadOnly, so backups cannot be created: set its accessMode to ReadWrite`,
    );
  if (textAt(location, 'status', 'phase') !== 'Unavailable') return undefined;
  const message = textAt(location, 'status', 'message') ?? 'Velero gives no reason';
  return new VeleroProblem(
    `${subject} is Unavailable: ${message}; check that Velero can access the bucket with its credentials`,
  );
}

/** Velero ignores leading and trailing slashes. */
const prefixOf = (location: KubeObject): string =>
  (textAt(location, 'spec', 'objectStorage', 'prefix') ?? '').replaceAll(/^\/+|\/+$/g, '');

function describeBucket(bucket: string | undefined, prefix: string): string {
  const name = bucket ?? 'no bucket';
  return prefix === '' ? `bucket ${name} without prefix` : `bucket ${name} with prefix ${prefix}`;
}

// Velero gave up on it

/**
 * The expected failures of Velero operations, with messages for administrators. They are thrown inside this folder
 * and converted to outcomes in engine.ts.
 */
export class VeleroProblem extends Error {
  override readonly name = 'VeleroProblem';
}
