/** PVCs with the access mode ReadOnlyMany, which some drivers enforce. Pure. */
import { arrayAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { DriverProperties } from './drivers.ts';

/** The PVC's access modes without ReadOnlyMany. Drivers refuse an empty volume with that mode, or mount it read-only. */
export const writableModes = (claim: KubeObject): readonly unknown[] =>
  arrayAt(claim, 'spec', 'accessModes').filter((mode) => mode !== 'ReadOnlyMany');

/** Whether the PVC's volume is a snapshot itself. It never changes, and its driver takes no snapshot of it. */
export const isSnapshotView = (claim: KubeObject, { clone }: Pick<DriverProperties, 'clone'>): boolean =>
  clone === 'ReadOnly' && mayBeSnapshotView(claim);

/** A filled volume must not get such a PVC, or it would count as never changing. */
export const mayBeSnapshotView = (claim: KubeObject): boolean =>
  writableModes(claim).length === 0 && textAt(claim, 'spec', 'dataSource', 'kind') === 'VolumeSnapshot';
