/** Orders backups and pruning of one repository. Restores take no lock. */
import { distinctName } from '../../../api/ownership.ts';
import { podState } from '../../../domain/mover/pod.ts';
import { MOVER_NAMESPACE } from '../../../domain/mover/settings.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { listOf } from '../../../kube/requests.ts';
import { POD, type PointOwner } from '../kinds.ts';
import type { Mover } from './access.ts';
import { moverSelector } from './marks.ts';

const lockKey = ({ store }: Mover, repository: string): string =>
  `repository ${store.location} ${repository}`;

export const isLockAwaited = (mover: Mover, repository: string): boolean =>
  mover.slots.isAwaited(lockKey(mover, repository));

export const exclusively = <T>(
  mover: Mover,
  repository: string,
  signal: AbortSignal,
  work: () => Promise<T>,
): Promise<T> => mover.slots.run({ key: lockKey(mover, repository), limit: 1 }, signal, work);

/** The host name of this scenario's prune Pods in a region, by which their locks are recognised. */
export const pruneHost = ({ owner }: PointOwner, { name }: Cluster): string =>
  distinctName('prune', [owner.objective ?? '', owner.namespace, owner.name, name], 63);

/** The prune hosts of those regions that have no prune Pod for the repository any more. @throws KubeError */
export async function endedPruneHosts(
  maker: PointOwner,
  repository: string,
  regions: readonly Cluster[],
  signal: AbortSignal,
): Promise<string[]> {
  const options = { namespace: MOVER_NAMESPACE, labelSelector: moverSelector(maker, 'prune', repository) };
  const hosts = await Promise.all(
    regions.map(async (region) => {
      const pods = await listOf(region, POD, options, signal);
      return pods.every((pod) => podState(pod).kind === 'ended') ? [pruneHost(maker, region)] : [];
    }),
  );
  return hosts.flat();
}
