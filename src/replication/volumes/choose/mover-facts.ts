/** Checks whether the mover can copy a PVC. */
import { at } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { notEnabledIn } from '../../../domain/data/mover/settings.ts';
import { NO_PROVISIONER } from '../../../domain/data/volumes/volume-binding.ts';
import { storageClassOf } from '../../../domain/objects/storage-class.ts';
import type { Regions } from '../../engine.ts';
import { type MoverDeps, moverAccess, settingsIn } from '../mover/access.ts';

/** @returns why it cannot be used at all, with the fix. @throws KubeError, StoreError */
export async function moverProblem(
  mover: MoverDeps | undefined,
  { replication }: DRScenarioSpec,
  { source, recovery }: Regions,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (replication.engine !== 'native') return 'it needs spec.replication.engine: native';
  const access = await moverAccess(mover, source, replication.volumes, signal);
  if (typeof access === 'string') return access;
  return recovery === undefined || (await settingsIn(recovery, signal)) !== undefined
    ? undefined
    : notEnabledIn(recovery.name);
}

/**
 * @param pvc the PVC after the transforms for the recovery region
 * @param provisioner the provisioner of its StorageClass there, if known
 */
export function moverBlockerFor(
  pvc: KubeObject,
  provisioner: string | undefined,
  recovery: string,
): string | undefined {
  const isStatic = storageClassOf(pvc)?.name === '' || at(pvc, 'spec', 'selector') !== undefined;
  return isStatic || provisioner === NO_PROVISIONER
    ? `${recovery} would not provision a volume for the PVC, so give it a StorageClass with a provisioner and no selector in spec.replication.transforms`
    : undefined;
}
