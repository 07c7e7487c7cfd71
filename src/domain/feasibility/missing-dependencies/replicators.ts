/** Finds databases for which copies of their volumes are not enough. Pure. */
import { numberAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { kindOf } from '../../graph/kinds.ts';
import type { MissingDependency } from './missing-dependency.ts';

/**
 * On restored volumes, CloudNativePG promotes the instance that starts first, or the one that the target's old status
 * names, and rewinds the real primary.
 * @param objects the captured objects, which include no Cluster that has a replicator
 */
export const missingReplicators = (objects: readonly KubeObject[]): readonly MissingDependency[] =>
  objects
    .filter(
      (one) => kindOf(one) === 'Cluster.postgresql.cnpg.io' && (numberAt(one, 'spec', 'instances') ?? 1) > 1,
    )
    .map(({ metadata }) => ({
      object: `a replicator for Cluster ${metadata.name} in namespace ${metadata.namespace}`,
      message:
        'CloudNativePG may promote the copy of a standby, which loses the transactions that it had not received, even in a planned move',
      remedy:
        'add the Cluster to spec.replication.replicators, or set its instances to 1 before a planned move',
    }));
