/** The size of a staging volume. A PVC's request can exceed its capacity, if a resize is pending or has failed. Pure. */
import { textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { parseQuantity } from '../../base/quantity.ts';
import type { ResticCopy, SourceVolume } from '../../objects/point-format/point.ts';
import { storageClassOf } from '../../objects/storage-class.ts';
import { bytesOf } from './admission.ts';

export const requestedBytes = (claim: KubeObject): number =>
  parseQuantity(textAt(claim, 'spec', 'resources', 'requests', 'storage')) ?? 0;

/** @returns the bytes that the PVC asks for, and the fewest with which the application has what it had in the source */
export function stagingSize(
  claim: KubeObject,
  { blocks, bytes }: Pick<ResticCopy, 'blocks' | 'bytes'>,
  source: SourceVolume | undefined,
): { readonly wanted: number; readonly least: number } {
  // Storage rounds sizes up, so a device can be larger than its PVC requests.
  const wanted = Math.max(requestedBytes(claim), blocks === undefined ? 0 : bytes);
  const capacity = parseQuantity(textAt(source, 'spec', 'capacity', 'storage')) ?? wanted;
  // Some storage does not enforce the capacity.
  return { wanted, least: bytes <= capacity ? Math.min(wanted, capacity) : wanted };
}

/** How the volume that was handed over falls short of its PVC. */
export function shortfallsOf(volume: KubeObject, claim: KubeObject): readonly string[] {
  const [has, asked] = [textAt(volume, 'spec', 'storageClassName'), storageClassOf(claim)?.name];
  const capacity = textAt(volume, 'spec', 'capacity', 'storage');
  return [
    ...(capacity !== undefined && bytesOf(volume) < requestedBytes(claim)
      ? [`its volume has ${capacity}, which is less than it requests. Check that the volume is expanded`]
      : []),
    ...(has !== undefined && asked !== undefined && has !== asked
      ? [`its volume has the StorageClass ${has}, because one of ${asked} could not be filled`]
      : []),
  ];
}
