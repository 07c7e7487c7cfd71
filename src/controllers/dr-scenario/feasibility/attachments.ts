/** Finds the PVCs whose volumes the recovery region attaches to nodes, for the predicted RTO. */

import { textAt } from '../../../api/fields.ts';
import { attachesVolumes } from '../../../domain/data/volumes/attachments.ts';
import { storageClassFor } from '../../../domain/data/volumes/provisioning.ts';
import type { OpenPoint } from '../../../replication/engine.ts';
import { CSI_DRIVER } from '../../../replication/volumes/kinds.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { listOf } from '../../../system/kube/requests.ts';
import { STORAGE_CLASSES } from '../../../system/kube/resource-types.ts';

/** A volume of the mover is attached twice: for its check, and for the application. @throws KubeError */
export async function countAttachments(
  point: OpenPoint,
  region: Cluster,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, number>> {
  const { volumes = [] } = point.manifest;
  if (volumes.length === 0) return new Map();
  const [classes, drivers] = await Promise.all([
    listOf(region, STORAGE_CLASSES, {}, signal),
    listOf(region, CSI_DRIVER, {}, signal),
  ]);
  return new Map(
    volumes.flatMap(({ claim: key, restic }) => {
      const claim = point.object(key);
      const found = claim && storageClassFor(claim, classes, region.name);
      const name = found?.kind === 'class' ? textAt(found.object, 'provisioner') : undefined;
      const driver = drivers.find(({ metadata }) => metadata.name === name);
      return attachesVolumes(driver) ? [[key, restic === undefined ? 1 : 2]] : [];
    }),
  );
}
