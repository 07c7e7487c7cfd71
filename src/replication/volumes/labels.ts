/** The mover's labels and annotations, which restores, replicators and cleanup also read. */

import type { KubeObject } from '../../api/object.ts';
import { repositoryPrefix } from '../../domain/data/mover/repository.ts';
import type { PointOwner } from './kinds.ts';

/** Identifies the repository of a mover object. The process lab runs Pods that have it. */
export const MOVER_LABEL = 'antipode.dev/mover';
/** On a PersistentVolume that the mover filled. Its PVC keeps this repository, even if a transform renames it. */
export const REPOSITORY_ANNOTATION = 'antipode.dev/repository';

/** On a staging volume that was set aside. Only the scenario that its value identifies deletes it. */
export const ASIDE_LABEL = 'antipode.dev/set-aside';

/** The annotation is on the PersistentVolume because tenants can edit a PVC. */
export function recordedRepository(
  { owner }: Pick<PointOwner, 'owner'>,
  volume: KubeObject | undefined,
): string | undefined {
  const recorded = volume?.metadata.annotations?.[REPOSITORY_ANNOTATION];
  return recorded?.startsWith(repositoryPrefix(owner)) === true ? recorded : undefined;
}

/** On a second PersistentVolume for existing storage. The chart lets the operator delete only these. */
export const ALIAS_LABEL = 'antipode.dev/alias';
