/** Which cluster a region is known to be, and how a user accepts another one. Pure. */

import { at, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';

/** On a RegionHealth: the UID of the kube-system namespace of the cluster that a user has accepted as the region. */
export const CLUSTER_ANNOTATION = 'antipode.dev/cluster-uid';

export const acceptedClusterUid = ({ metadata }: KubeObject): string | undefined =>
  metadata.annotations?.[CLUSTER_ANNOTATION] || undefined;

/**
 * Reads the RegionHealth without validating it, so that an invalid field elsewhere does not erase the identity.
 * @returns undefined until the operator has found the region in a cluster
 */
export const knownClusterUid = (region: KubeObject): string | undefined =>
  acceptedClusterUid(region) ?? textAt(region, 'status', 'clusterUid');

/** A cluster has one fence agent, which knows one region name: that of the oldest RegionHealth for the cluster. */
export const oldestRegionOf = (cluster: string, regions: readonly KubeObject[]): string | undefined =>
  regions
    .filter((one) => textAt(one, 'status', 'clusterUid') === cluster && !at(one, 'status', 'absent'))
    .map(({ metadata: { creationTimestamp = '', name } }) => ({ name, order: creationTimestamp + name }))
    .toSorted((a, b) => a.order.localeCompare(b.order))[0]?.name;

/** @param found the UID of the cluster that answers */
export const describeWrongCluster = (region: string, found: string): string =>
  `the kubeconfig or endpoint of region ${region} points to a different cluster than before, so Antipode does not use it: restore the correct kubeconfig. If the cluster was rebuilt, accept it with: kubectl annotate --overwrite regionhealth ${region} ${CLUSTER_ANNOTATION}=${found}`;

export const describeAbsent = (region: string): string =>
  `region ${region} has no cluster. Create one, and run: kubectl dr region connect ${region} --recovery CONTEXT`;
