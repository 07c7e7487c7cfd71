/** The kinds of other operators that a volume replication method creates beside an application's PVCs. Pure. */
import type { MethodName } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import type { Kind } from './kind-names.ts';

export const REPLICATION_SOURCE = { group: 'volsync.backube', kind: 'ReplicationSource' } as const;
export const REPLICATION_DESTINATION = { group: 'volsync.backube', kind: 'ReplicationDestination' } as const;

/** Access rules allow them, captures omit them, and `uninstall` lists them. Snapshots are handled for all methods. */
export const METHOD_KINDS: Readonly<Record<MethodName, Record<'source' | 'recovery', readonly Kind[]>>> = {
  SnapshotHandle: { source: [], recovery: [] },
  Mover: { source: [], recovery: [] },
  VolSync: { source: [REPLICATION_SOURCE], recovery: [REPLICATION_DESTINATION] },
  VeleroDataMover: { source: [], recovery: [] },
};
