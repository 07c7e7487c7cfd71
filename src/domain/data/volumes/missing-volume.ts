/** Builds the message for a PVC that stays Pending because the region does not have its volume. Pure. */
import type { PointManifest, SourceVolume } from '../../objects/point-format/point.ts';
import { storageOf } from './storage.ts';
import { type CapturedPoint, howToUse } from './surviving-volume.ts';

export interface MissingVolume {
  readonly sourceVolume: SourceVolume | undefined;
  /** The PVC's `volumeName` in the source region, used if nothing else is known. */
  readonly name: string | undefined;
  /** Why the region's matching volume is unusable; undefined if the region has none. */
  readonly why: string | undefined;
}

/** @param region the region that is missing the volume */
export function describeMissingVolume(
  { sourceVolume, name, why }: MissingVolume,
  point: CapturedPoint & Pick<PointManifest, 'sourceRegion'>,
  region: string,
): { readonly cause: string; readonly remedy: string } {
  const source = point.sourceRegion;
  const storage = storageOf(sourceVolume?.spec);
  const location = storage?.providers.at(1) ?? storage?.providers.at(0);
  const confirm = region === source ? `, ${howToUse(sourceVolume?.name ?? 'NAME', point)}` : '';
  const reserve = `reserve a PersistentVolume in ${region} for the PVC with spec.claimRef${confirm}`;
  const isReachable = storage?.isNetworkStorage === true && why === undefined;
  return {
    cause: `the PVC is waiting for ${describeVolume(sourceVolume, name, source)}: ${why ?? `${region} has no volume on the same storage, and no other volume is substituted`}`,
    remedy: isReachable
      ? `add ${location} to spec.replication.volumes.sharedStorage if ${region} can reach it too, or ${reserve}`
      : reserve,
  };
}

function describeVolume(
  sourceVolume: SourceVolume | undefined,
  name: string | undefined,
  source: string,
): string {
  if (sourceVolume !== undefined)
    return `PersistentVolume ${sourceVolume.name} from ${source} (${storageOf(sourceVolume.spec)?.description ?? 'unknown type'})`;
  return name === undefined
    ? `a PersistentVolume, as it was in ${source}`
    : `PersistentVolume ${name} from ${source}`;
}
