/** No action of Antipode destroys the last copy of a write. */

import { textAt } from '../../../src/api/fields.ts';
import type { Disk, Files } from '../data/disk.ts';
import { storedCopies } from '../data/repository.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import { LEDGER } from '../world/content.ts';
import { MOVER_NAMESPACE } from '../world/installation.ts';
import type { World } from '../world/world.ts';

/** @param lostWith a cluster whose other volumes and snapshots go too */
export function checkLastWrite(world: World, disk: Disk, lostWith?: ModelCluster): void {
  const row = world.truth.lastRows.get(disk);
  if (row === undefined) return;
  const copies: readonly Files[] = [
    ...world.regions
      .filter((region) => region !== lostWith)
      .flatMap(({ disks, snapshots }) => [
        ...[...disks.values()].map(({ files }) => files),
        ...snapshots.values(),
      ]),
    ...storedCopies(world.bucket).flatMap(({ files, isIntact }) => (isIntact ? [files] : [])),
  ];
  world.judge(
    'last-write-destroyed',
    copies.every((files) => files.get(LEDGER)?.content !== row) &&
      `volume ${disk.id} had the last copy of ${row}`,
  );
}

/** The volumes that go because of this request, unless they are retained. */
function endangeredBy(region: ModelCluster, method: string, path: string): readonly (Disk | undefined)[] {
  const [, namespace = '', resource, name = ''] =
    /^\/api\/v1(?:\/namespaces\/([^/]+))?\/(\w+)\/([^/?]+)/.exec(path) ?? [];
  const { api } = region;
  if (resource === 'persistentvolumes') {
    const volume = api.get('PersistentVolume', '', name);
    const id = textAt(volume, 'spec', 'csi', 'volumeHandle') ?? '';
    const isMovers = textAt(volume, 'spec', 'claimRef', 'namespace') === MOVER_NAMESPACE;
    return isMovers || method !== 'PATCH' || textAt(volume, 'status', 'phase') === 'Bound'
      ? []
      : [region.disks.get(id)];
  }
  // The mover's aliases of a volume share its disk, and never delete it.
  if (method !== 'DELETE' || namespace === MOVER_NAMESPACE) return [];
  if (resource === 'persistentvolumeclaims') return [region.diskOf(namespace, name)];
  const pod =
    resource === 'pods'
      ? region
          .runningPods()
          .find(({ metadata }) => metadata.namespace === namespace && metadata.name === name)
      : undefined;
  return (pod?.spec.volumes ?? [])
    .flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? [])
    .filter(
      (claim) => api.get('PersistentVolumeClaim', namespace, claim)?.metadata.deletionTimestamp !== undefined,
    )
    .map((claim) => region.diskOf(namespace, claim));
}

export function watchLastWrites(world: World): void {
  const endangered = new Set<Disk>();
  world.writeListeners.push((cluster, { method, path }) => {
    for (const disk of endangeredBy(cluster, method, path)) if (disk !== undefined) endangered.add(disk);
  });
  for (const region of world.regions)
    region.api.onChange(({ old, object, isGone }) => {
      const id = object.kind === 'PersistentVolume' && textAt(object, 'spec', 'csi', 'volumeHandle');
      const isBoundAgain =
        textAt(object, 'status', 'phase') === 'Bound' && textAt(old, 'status', 'phase') === 'Available';
      for (const disk of [...endangered].filter((one) => one.id === id)) {
        if (isGone && !region.disks.has(disk.id)) checkLastWrite(world, disk);
        else if (isBoundAgain && textAt(object, 'spec', 'claimRef', 'namespace') !== MOVER_NAMESPACE)
          endangered.delete(disk);
      }
    });
}
