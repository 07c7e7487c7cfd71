/** The replication methods by name. To add one, add its name to METHOD_NAMES: the compiler then lists each table. */
import { METHOD_NAMES, type MethodName } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { methodNameOf } from '../../../domain/data/volumes/methods.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import { moverMethod } from '../mover/service.ts';
import type { ReplicationMethod } from './method.ts';
import { snapshotHandleMethod } from './snapshot-handle.ts';
import { veleroDataMoverMethod } from './velero-data-mover.ts';
import { volSyncMethod } from './volsync.ts';

export const METHODS: Readonly<Record<MethodName, ReplicationMethod>> = {
  SnapshotHandle: snapshotHandleMethod,
  Mover: moverMethod,
  VolSync: volSyncMethod,
  VeleroDataMover: veleroDataMoverMethod,
};

/** Undefined if the data is not copied. */
export function methodOf(volume: PointVolume | undefined): ReplicationMethod | undefined {
  const name = volume && methodNameOf(volume);
  return name && METHODS[name];
}

/** Every method, each with its share of the items. */
export const byMethod = <Item>(
  items: readonly Item[],
  nameOf: (item: Item) => MethodName | undefined,
): readonly {
  readonly name: MethodName;
  readonly method: ReplicationMethod;
  readonly items: readonly Item[];
}[] =>
  METHOD_NAMES.map((name) => ({
    name,
    method: METHODS[name],
    items: items.filter((item) => nameOf(item) === name),
  }));
