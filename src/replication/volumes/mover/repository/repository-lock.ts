/** Orders backups and pruning of one repository. Restores take no lock. */

import { textAt } from '../../../../api/fields.ts';
import { distinctName } from '../../../../api/ownership.ts';
import { podState } from '../../../../domain/data/mover/pod.ts';
import { type AbandonedLocks, REPOSITORIES } from '../../../../domain/data/mover/repository.ts';
import { MOVER_NAMESPACE } from '../../../../domain/objects/own-names.ts';
import type { Cluster } from '../../../../system/kube/cluster.ts';
import { listOf } from '../../../../system/kube/requests.ts';
import { PODS } from '../../../../system/kube/resource-types.ts';
import type { PointOwner, Purpose } from '../../kinds.ts';
import type { MoverDeps } from '../access.ts';
import { moverSelector, uniqueName } from '../marks.ts';

export const lockKey = ({ store }: MoverDeps, repository: string): string =>
  `repository ${store.location} ${repository}`;

export const exclusively = <T>(
  mover: MoverDeps,
  repository: string,
  signal: AbortSignal,
  work: () => Promise<T>,
): Promise<T> => mover.slots.run({ key: lockKey(mover, repository), limit: 1 }, signal, work);

/** The start of the host names of this scenario's prune and repair Pods in a region, by which their locks are recognised. */
const hostPrefix = ({ owner }: PointOwner, region: string): string =>
  distinctName('prune', [owner.objective ?? '', owner.namespace, owner.name, region], 63);

/** Longer than the last part of a unique name, so no prune has it. */
const repairPrefix = (creator: PointOwner, region: string): string =>
  `${hostPrefix(creator, region)}-repairing`;

/** Unique, because restic removes a lock with its own host name if it cannot see the process, as in another Pod. */
export const pruneHost = (mover: MoverDeps, creator: PointOwner, { name }: Cluster): string =>
  uniqueName(mover, hostPrefix(creator, name));

export const repairHost = (mover: MoverDeps, creator: PointOwner, { name }: Cluster): string =>
  uniqueName(mover, repairPrefix(creator, name));

interface Subject {
  readonly creator: PointOwner;
  readonly repository: string;
}

/** Whether a Pod that takes exclusive locks has not ended. Only those have a host name. @throws KubeError */
export async function mayHoldLock(
  purpose: Purpose,
  { creator, repository }: Subject,
  region: Cluster,
  signal: AbortSignal,
): Promise<boolean> {
  const labelSelector = moverSelector(creator, purpose, repository);
  const pods = await listOf(region, PODS, { namespace: MOVER_NAMESPACE, labelSelector }, signal);
  return pods.some((pod) => textAt(pod, 'spec', 'hostname') !== undefined && podState(pod).kind !== 'ended');
}

interface Regions {
  /** Those in which Pods can be listed. */
  readonly reachable: readonly Cluster[];
  /** Its Pods may still run. A copy is safe beside its repair, which deletes no intact data, but not beside its prune. */
  readonly lost?: string;
}

/** @throws KubeError, StoreError */
export async function abandonedLocks(
  { store }: Pick<MoverDeps, 'store'>,
  subject: Subject & { readonly locks?: readonly string[] | undefined },
  { reachable, lost }: Regions,
  signal: AbortSignal,
): Promise<AbandonedLocks> {
  const { creator, repository } = subject;
  const folder = `${REPOSITORIES}${repository}/locks/`;
  // Listed before the Pods, so that none of them belongs to a Pod that is not seen.
  const keys = subject.locks ?? (await store.list(folder, signal));
  const earlierLocks = keys.map((key) => key.slice(folder.length));
  if (earlierLocks.length === 0) return { earlierLocks, endedHosts: [] };
  const hosts = await Promise.all(
    reachable.map(async (region) =>
      (await mayHoldLock('backup', subject, region, signal)) ||
      (await mayHoldLock('prune', subject, region, signal))
        ? []
        : [hostPrefix(creator, region.name)],
    ),
  );
  return {
    earlierLocks,
    endedHosts: hosts.flat().concat(lost === undefined ? [] : repairPrefix(creator, lost)),
  };
}
