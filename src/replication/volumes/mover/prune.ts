/** Removes the data of deleted recovery points from a scenario's repositories, with Pods in the recovery region. */
import { explainFailure } from '../../../domain/mover/pod.ts';
import { REPOSITORY_MARKERS, repositoryPrefix, snapshotKey } from '../../../domain/mover/repository.ts';
import { snapshotId } from '../../../domain/mover/task.ts';
import { snapshotTimeoutOf } from '../../../domain/volumes/snapshot-timeout.ts';
import { type MaintainContext, orRefusal } from '../methods/method.ts';
import type { MoverAccess } from './access.ts';
import { moverId, moverMarks, moverSelector, uniqueName } from './marks.ts';
import { bandwidthShare, runPod } from './pods.ts';
import { withCleanup } from './remove.ts';
import { exclusively, pruneHost } from './repository-lock.ts';

/** The task must fit into a Secret. A later run gets the rest. */
const MAX_SNAPSHOTS = 10_000;

/** @returns why some repositories were not pruned. @throws KubeError, StoreError */
export async function pruneRepositories(
  access: MoverAccess,
  context: MaintainContext,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { mover, region, settings } = access;
  const markers = await mover.store.list(
    `${REPOSITORY_MARKERS}${repositoryPrefix(context.maker.owner)}`,
    signal,
  );
  const problems: string[] = [];
  for (const repository of markers.map((key) => key.slice(REPOSITORY_MARKERS.length))) {
    const slot = { key: `region ${region.name}`, limit: settings.maxPods, deadline: Number.MAX_SAFE_INTEGER };
    const problem = await mover.slots.run(slot, signal, () =>
      exclusively(mover, repository, signal, () =>
        orRefusal(() => pruneOne(repository, access, context, signal)),
      ),
    );
    if (problem !== undefined) problems.push(`repository ${repository}: ${problem}`);
  }
  return problems;
}

async function pruneOne(
  repository: string,
  access: MoverAccess,
  { maker, manifest, spec, pointsInUse }: MaintainContext,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { mover, region } = access;
  const folder = snapshotKey(repository, '');
  const snapshots = (await mover.store.list(folder, signal))
    .flatMap((key) => snapshotId.safeParse(key.slice(folder.length)).data ?? [])
    .slice(0, MAX_SNAPSHOTS);
  const asOf = mover.clock.now();
  // Read after the listing, so that it has the point of every listed snapshot that is still needed.
  const keep = [...(await pointsInUse(signal))];
  const job = {
    pod: {
      name: uniqueName(mover, moverId(maker, repository)),
      marks: moverMarks(maker, 'prune', manifest.name, repository),
      hostname: pruneHost(maker, region),
    },
    repository,
    operation: { kind: 'Forget', snapshots, keep, owner: maker.owner.uid, asOf } as const,
    timeout: snapshotTimeoutOf(spec.replication.volumes),
    bytesPerSecond: bandwidthShare(access),
  };
  const selector = moverSelector(maker, 'prune', repository);
  const result = await withCleanup(access, selector, signal, () => runPod(access, job, {}, signal));
  if (result.kind === 'Failed') return explainFailure(result, region.name);
  mover.log.info({ repository, ...result }, 'pruned a repository');
  if (result.kind === 'Pruned' && result.remaining === 0)
    await mover.store.remove(`${REPOSITORY_MARKERS}${repository}`, signal);
  return undefined;
}
