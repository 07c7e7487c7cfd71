/** Labels and annotations by which the mover finds its objects again, also after a restart of the operator. */

import type { KubeObject } from '../../../api/object.ts';
import { distinctName } from '../../../api/ownership.ts';
import { repositoryOf } from '../../../domain/data/mover/repository.ts';
import {
  MOVER_LABEL,
  type OwnerMetadata,
  ownerMetadataFor,
  type PointOwner,
  type Purpose,
  recordedRepository,
  selectorOf,
} from '../kinds.ts';
import type { MoverDeps, RepositoryName } from './access.ts';

export const asideOwner = ({ owner }: Pick<PointOwner, 'owner'>): string =>
  distinctName('by', [owner.uid], NAME_LIMIT);

const NAME_LIMIT = 56;

/** Readable, and unique for a repository in a store. */
export const moverId = ({ store }: Pick<PointOwner, 'store'>, repository: string): string =>
  distinctName(
    repository.slice(repository.indexOf('/') + 1).replaceAll('.', '-'),
    [store, repository],
    NAME_LIMIT,
  );

/** A new name for each attempt, so that an object stuck on a lost node blocks nothing. */
export const uniqueName = ({ random }: MoverDeps, id: string): string =>
  `${id}-${Math.floor(random() * 36 ** 6).toString(36)}`;

/** Longer than the last part of a unique name, so only clones end with it. A released volume keeps its PVC's name. */
export const CLONE_SUFFIX = '-snapclone';

export const cloneName = (mover: MoverDeps, id: string): string =>
  `${uniqueName(mover, id.slice(0, NAME_LIMIT - CLONE_SUFFIX.length))}${CLONE_SUFFIX}`;

export function moverMarks(
  creator: PointOwner,
  purpose: Purpose,
  point: string,
  repository: string,
): OwnerMetadata {
  const { labels, annotations } = ownerMetadataFor(creator, purpose, point);
  return { labels: { ...labels, [MOVER_LABEL]: moverId(creator, repository) }, annotations };
}

export const moverSelector = (creator: PointOwner, purpose: Purpose, repository: string): string =>
  `${selectorOf(creator, purpose)},${MOVER_LABEL}=${moverId(creator, repository)}`;

export function repositoryFor(
  creator: PointOwner,
  claim: KubeObject,
  volume: KubeObject | undefined,
): RepositoryName {
  const own = repositoryOf(creator.owner, claim.metadata);
  const repository = recordedRepository(creator, volume) ?? own;
  return { repository, isNamedAfterPvc: repository === own };
}
