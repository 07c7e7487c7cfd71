/** Finds the directories that scenarios and RecoveryPoints refer to, and the points that they need there. Pure. */
import { resolve } from 'node:path/posix';
import type { KubeObject } from '../../api/object.ts';
import type { StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { storedPoint, storedScenario, type Unparsed } from '../../api/v1alpha1/stored.ts';
import { POD_DIRECTORY } from '../../domain/records/scenario/defaults.ts';
import { nameStem } from '../../replication/points/layout.ts';

/**
 * A scenario that has changed its store has left points behind. They must stay there: their sequence numbers could
 * make them the newest points of the other store.
 * @returns for each directory, what the names of its needed points begin with
 */
export function neededPoints(
  scenarios: readonly KubeObject[],
  points: readonly KubeObject[],
): ReadonlyMap<string, readonly string[]> {
  const needed = new Map<string, string[]>();
  const add = (store: Unparsed<StoreSpec> | undefined, start: string | undefined): void => {
    if (store === undefined || start === undefined || (store.s3 ?? store.azure ?? store.gcs)) return;
    const directory = resolve('/', store.filesystem?.path ?? POD_DIRECTORY);
    needed.getOrInsert(directory, []).push(start);
  };
  for (const { metadata, status } of points.map(storedPoint)) add(status?.store, metadata.name);
  for (const { metadata, status } of scenarios.map(storedScenario)) {
    const { acceptedSpec, recoveryPoints = [], placement } = status ?? {};
    const stem = nameStem({ namespace: metadata.namespace ?? '', name: metadata.name });
    add(acceptedSpec && (acceptedSpec.replication?.store ?? {}), stem);
    for (const { store, name } of recoveryPoints) add(store, name);
    add(placement?.departure?.store, placement?.departure?.recoveryPoint);
  }
  return needed;
}
