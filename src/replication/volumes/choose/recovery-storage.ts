/** What the recovery region has for volumes: CSI drivers, storage classes, and whether it takes snapshots. */
import { textAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import type { TransformSpec } from '../../../api/v1alpha1/dr-scenario-transforms.ts';
import { storageClassOf } from '../../../domain/graph/storage-class.ts';
import { standardClass } from '../../../domain/volumes/sample-place.ts';
import type { ClaimFacts } from '../../../domain/volumes/strategy.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { compiledTransforms, transformForRecovery } from '../../points/transformed-point.ts';
import { CSI_DRIVER, listOf, SNAPSHOT, SNAPSHOT_CLASS, STORAGE_CLASS, typeOf } from '../kinds.ts';
import { unlessUnreachable } from '../verify/unless-unreachable.ts';

interface There {
  readonly drivers: ReadonlySet<string>;
  /** Drivers of classes by name; `''` is the default class. */
  readonly classes: ReadonlyMap<string, string>;
  /** Drivers that have a VolumeSnapshotClass. */
  readonly snapshotDrivers: ReadonlySet<string>;
  readonly problem: string | undefined;
}

const NOTHING_KNOWN: There = {
  drivers: new Set(),
  classes: new Map(),
  snapshotDrivers: new Set(),
  problem: undefined,
};

/** Of a region that does not answer, or is not known, nothing is known. @throws KubeError when it refuses to be read */
export async function lookAcross(recovery: Cluster | undefined, signal: AbortSignal) {
  const nothing = { recovery: undefined, there: NOTHING_KNOWN };
  if (recovery === undefined) return nothing;
  const look = async () => ({ recovery, there: await recoveryFacts(recovery, signal) });
  return unlessUnreachable(recovery.name, look, () => nothing);
}

async function recoveryFacts(recovery: Cluster, signal: AbortSignal): Promise<There> {
  const [drivers, classes, isServed] = await Promise.all([
    listOf(recovery, CSI_DRIVER, {}, signal),
    listOf(recovery, STORAGE_CLASS, {}, signal),
    isServedNow(recovery, signal),
  ]);
  const snapshotClasses = await listOf(recovery, SNAPSHOT_CLASS, {}, signal);
  const provisioners = classes.map((each) => [each, textAt(each, 'provisioner') ?? ''] as const);
  const byName = provisioners.map(([{ metadata }, driver]) => [metadata.name, driver] as const);
  const standard = standardClass(classes);
  return {
    drivers: new Set([
      ...drivers.map(({ metadata }) => metadata.name),
      ...byName.map(([, driver]) => driver),
    ]),
    classes: new Map([
      ...byName,
      ...(standard === undefined ? [] : [['', textAt(standard, 'provisioner') ?? ''] as const]),
    ]),
    snapshotDrivers: new Set(snapshotClasses.flatMap((one) => textAt(one, 'driver') ?? [])),
    problem: isServed
      ? undefined
      : `${recovery.name} does not serve VolumeSnapshots: install its snapshot controller`,
  };
}

/** What is not served may have been installed since the cluster was last looked at. */
async function isServedNow(cluster: Cluster, signal: AbortSignal): Promise<boolean> {
  if ((await typeOf(cluster, SNAPSHOT, signal)) !== undefined) return true;
  await cluster.discover(signal, { refresh: true });
  return (await typeOf(cluster, SNAPSHOT, signal)) !== undefined;
}

/** The PVC after the scenario's transforms. */
export function claimInRecovery(claim: KubeObject, transforms: readonly TransformSpec[]): KubeObject {
  const outcome = transformForRecovery([claim], compiledTransforms(transforms)).outcomes.get(
    objectKey(claim),
  );
  return outcome?.kind === 'transformed' ? outcome.object : claim;
}

/**
 * The class its volume would have in the recovery region; undefined when that does not have it yet, and gets it with the point.
 * @param claim see {@link claimInRecovery}
 */
export function recoveryClass(claim: KubeObject, { classes }: There): ClaimFacts['recoveryClass'] {
  const name = storageClassOf(claim)?.name ?? '';
  const driver = classes.get(name);
  return driver === undefined ? undefined : { name: name === '' ? '(default)' : name, driver };
}
