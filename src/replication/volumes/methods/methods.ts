/**
 * The replication methods by name, and the work that runs each in turn. To add one, add its name to METHOD_NAMES: the
 * compiler then lists each table.
 */

import { objectKey, parseRefKey } from '../../../api/object.ts';
import { METHOD_NAMES, type MethodName } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { methodNameOf } from '../../../domain/data/volumes/methods.ts';
import { classifyDataMoverPvc } from '../../../domain/data/volumes/pvc-data-state.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import { getOne } from '../../../system/kube/requests.ts';
import { PVCS } from '../../../system/kube/resource-types.ts';
import type { Maintained } from '../../volume-requests.ts';
import { moverMethod } from '../mover/service.ts';
import { withSourceOf } from '../place/pre-bind.ts';
import {
  type Confirmation,
  confirmation,
  finishingWith,
  type MaintainContext,
  type ReplicationMethod,
  type VerifyContext,
} from './method.ts';
import { snapshotHandleMethod } from './snapshot-handle.ts';
import { volSyncMethod } from './volsync.ts';

/** VeleroDataMover: the data moves as part of a Velero Backup and Restore, which the velero engine runs. */
const veleroDataMoverMethod: ReplicationMethod = {
  prepare: async () =>
    finishingWith(
      async (claims) =>
        new Map(
          claims.map(({ surveyed }) => [objectKey(surveyed.claim), 'only a Velero Backup can copy it']),
        ),
    ),
  // Velero's repository cannot be read from here. A DR test is the evidence that it restores.
  verify: async () => confirmation(),
  // Velero creates the PVC without its data source.
  provide: async (_volume, claim, existing) => ({ object: existing ? withSourceOf(claim, existing) : claim }),
  prove: async (volume, manifest, { target }, signal) => {
    const { namespace = '', name = '' } = parseRefKey(volume.claim) ?? {};
    return classifyDataMoverPvc(await getOne(target, PVCS, { namespace, name }, signal), manifest.name);
  },
};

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
export const byMethod = <Item>(items: readonly Item[], nameOf: (item: Item) => MethodName | undefined) =>
  METHOD_NAMES.map((name) => ({
    name,
    method: METHODS[name],
    items: items.filter((item) => nameOf(item) === name),
  }));

/**
 * Runs each replication method's maintenance between captures.
 * A method without PVCs is called too, since it may have some left to remove. @throws KubeError, StoreError
 */
export async function maintainVolumes(context: MaintainContext, signal: AbortSignal): Promise<Maintained> {
  const done: Maintained[] = [];
  for (const { method, items } of byMethod(context.manifest.volumes ?? [], methodNameOf))
    if (method.maintain !== undefined) done.push(await method.maintain(items, context, signal));
  return {
    restores: new Map(done.flatMap(({ restores }) => [...restores])),
    warnings: done.flatMap(({ warnings }) => warnings),
  };
}

/** Verifies a recovery point's volume copies, each with its replication method. @throws KubeError, StoreError */
export async function verifyVolumeCopies(context: VerifyContext, signal: AbortSignal): Promise<Confirmation> {
  const results: Confirmation[] = [];
  for (const { method, items } of byMethod(context.manifest.volumes ?? [], methodNameOf))
    if (items.length > 0) results.push(await method.verify(items, context, signal));
  return {
    problems: results.flatMap(({ problems }) => problems),
    warnings: results.flatMap(({ warnings }) => warnings),
    restored: results.flatMap(({ restored }) => restored),
  };
}
