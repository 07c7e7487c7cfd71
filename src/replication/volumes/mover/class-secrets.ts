/** Checks that the CSI driver will find its Secrets for a PVC of the mover. Otherwise its Pod would never start. */

import type { KubeObject } from '../../../api/object.ts';
import { secretsOfPvc } from '../../../domain/data/mover/secret-templates.ts';
import { MOVER_NAMESPACE } from '../../../domain/objects/own-names.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { sharedClient } from '../../../system/kube/confined-cluster.ts';
import { getOne } from '../../../system/kube/requests.ts';
import { SECRETS } from '../../../system/kube/resource-types.ts';

/** @returns the cause, without a fix. @throws KubeError */
export async function whySecretIsMissing(
  claim: KubeObject,
  storageClass: KubeObject,
  region: Cluster,
  signal: AbortSignal,
): Promise<string | undefined> {
  for (const { parameter, key } of secretsOfPvc(claim, storageClass))
    if (key === undefined || (await getOne(sharedClient(region), SECRETS, key, signal)) === undefined)
      return `StorageClass ${storageClass.metadata.name} in ${region.name} chooses its ${parameter} by the PVC, and there is none for the mover's PVC in ${MOVER_NAMESPACE}`;
  return undefined;
}
