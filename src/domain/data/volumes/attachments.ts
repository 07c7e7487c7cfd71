/** What Kubernetes reports about the attachment of CSI volumes to nodes. Pure. */
import { at, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';

/** @param driver its CSIDriver. Without one, nothing is known. */
export const attachesVolumes = (driver: KubeObject | undefined): boolean =>
  driver !== undefined && at(driver, 'spec', 'attachRequired') !== false;

/**
 * The nodes on which the next Pod for the same disk would inherit this PersistentVolume's attachment. Once a
 * detachment has begun, Kubernetes itself makes that Pod wait for a new one.
 */
export const nodesAttaching = (volume: string, attachments: readonly KubeObject[]): readonly string[] =>
  attachments
    .filter((one) => textAt(one, 'spec', 'source', 'persistentVolumeName') === volume)
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .flatMap((one) => textAt(one, 'spec', 'nodeName') ?? []);
