/**
 * This file looks in a region which volume a claim of a point would get there. Rehearsals,
 * restores and whoever waits for the claim all ask here, so that they say the same.
 */
import type { KubeObject } from '../../../api/object.ts';
import type { VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import type { PointVolume } from '../../../domain/protection/point.ts';
import { type Placement, placementOf } from '../../../domain/volumes/placement.ts';
import { requestedStrategy } from '../../../domain/volumes/requested-strategy.ts';
import { isCopied, isShared } from '../../../domain/volumes/shared.ts';
import { KubeError } from '../../../kube/errors.ts';
import { type KindName, STORAGE_CLASS, VOLUME } from '../kinds.ts';
import type { SharedLists } from '../verify/shared-lists.ts';

export interface PlaceRequest {
  /** The claim is as it is to be in the region, or as it is there. */
  readonly claim: KubeObject;
  /** The point says this of its volume; undefined when it says nothing. */
  readonly volume: PointVolume | undefined;
  /**
   * The user asks for this now, which may be after the loss. Default: what was asked for when
   * the point was made.
   */
  readonly request?: VolumesSpec | undefined;
  /** The region gets these classes with the point. Default: it gets none. */
  readonly classes?: readonly KubeObject[];
}

export interface Placed {
  readonly placement: Placement;
  /** These are the volumes of the region. */
  readonly volumes: readonly KubeObject[];
}

/** Without the right to read them, a claim is made as if there were none, and looked at once it is bound. */
function nothingSeen(error: unknown): ReadonlyMap<string, KubeObject> {
  if (error instanceof KubeError && error.code === 'Forbidden') return new Map();
  throw error;
}

/** @throws KubeError */
export async function placeClaim(
  { claim, volume, request, classes = [] }: PlaceRequest,
  lists: SharedLists,
  signal: AbortSignal,
): Promise<Placed> {
  const listed = (kind: KindName) => lists.list(kind, {}, signal).catch(nothingSeen);
  const [known, there] = await Promise.all([listed(STORAGE_CLASS), listed(VOLUME)]);
  const volumes = [...there.values()];
  const { namespace = '', name } = claim.metadata;
  const isUnwanted =
    request !== undefined && requestedStrategy(`${namespace}/${name}`, request) === 'Exclude';
  const placement = placementOf({
    claim,
    had: volume?.volume,
    isCopied: volume !== undefined && isCopied(volume),
    isShared: volume?.strategy === 'Shared' || isShared(volume?.volume, request ?? {}),
    isGivenUp: volume?.onPurpose === true || isUnwanted,
    classes: [...known.values(), ...classes.filter(({ metadata }) => !known.has(metadata.name))],
    volumes,
  });
  return { placement, volumes };
}
