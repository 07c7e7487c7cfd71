/** Orders backups and pruning of one repository. Restores take no lock. */
import { textAt } from '../../../../api/fields.ts';
import { distinctName } from '../../../../api/ownership.ts';
import type { AbandonedLocks } from '../../../../domain/mover/abandoned-locks.ts';
import { podState } from '../../../../domain/mover/pod.ts';
import { REPOSITORIES } from '../../../../domain/mover/repository.ts';
import { MOVER_NAMESPACE } from '../../../../domain/mover/settings.ts';
import type { Cluster } from '../../../../kube/cluster.ts';
import { listOf } from '../../../../kube/requests.ts';
import { POD, type PointOwner, type Purpose } from '../../kinds.ts';
import type { Mover } from '../access.ts';
import { moverSelector, uniqueName } from '../marks.ts';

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

/** The start of the host names of this scenario's prune and repair Pods in a region, by which their locks are recognised. */
const hostPrefix = ({ owner }: PointOwner, { name }: Cluster): string =>
  distinctName('prune', [owner.objective ?? '', owner.namespace, owner.name, name], 63);

/** Unique, because restic removes a lock with its own host name if it cannot see the process, as in another Pod. */
export const pruneHost = (mover: Mover, maker: PointOwner, region: Cluster): string =>
  uniqueName(mover, hostPrefix(maker, region));

/** @param regions those in which Pods can be listed. @throws KubeError, StoreError */
export async function abandonedLocks(
  { store }: Mover,
  { maker, repository }: { readonly maker: PointOwner; readonly repository: string },
  regions: readonly Cluster[],
  signal: AbortSignal,
): Promise<AbandonedLocks> {
  const folder = `${REPOSITORIES}${repository}/locks/`;
  // Listed before the Pods, so that none of them belongs to a Pod that is not seen.
  const earlierLocks = (await store.list(folder, signal)).map((key) => key.slice(folder.length));
  if (earlierLocks.length === 0) return { earlierLocks, endedHosts: [] };
  const hosts = await Promise.all(
    regions.map(async (region) => {
      const podsFor = (purpose: Purpose) =>
        listOf(
          region,
          POD,
          { namespace: MOVER_NAMESPACE, labelSelector: moverSelector(maker, purpose, repository) },
          signal,
        );
      const repairs = (await podsFor('backup')).filter(
        (pod) => textAt(pod, 'spec', 'hostname') !== undefined,
      );
      const pods = [...repairs, ...(await podsFor('prune'))];
      return pods.every((pod) => podState(pod).kind === 'ended') ? [hostPrefix(maker, region)] : [];
    }),
  );
  return { earlierLocks, endedHosts: hosts.flat() };
}
