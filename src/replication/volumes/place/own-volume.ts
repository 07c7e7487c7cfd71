/**
 * A claim that is to have a certain volume or none: how it says so, and the volume
 * where that is made again for storage that both regions reach.
 */
import { at, type Fields, fieldsAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { bounded, distinctName } from '../../../api/ownership.ts';
import { kindOf } from '../../../domain/graph/kinds.ts';
import { storageClassOf } from '../../../domain/graph/storage-class.ts';
import type { SourceVolume } from '../../../domain/protection/point.ts';
import { WAITED_FOR_LABEL } from '../../../domain/volumes/evidence.ts';
import { isReservedFor } from '../../../domain/volumes/placement.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { createOrFind, type Occupied, occupiedBy } from '../fill/occupied.ts';
import type { Marks } from '../kinds.ts';
import type { PlacedClaim } from '../methods/method.ts';

const NAME_LIMIT = 253;
const LABEL_LIMIT = 63;

const withSpec = (claim: KubeObject, fields: Fields): KubeObject => ({
  ...claim,
  spec: { ...fieldsAt(claim, 'spec'), ...fields },
});

/** The class must be that of the volume, and a claim that names none is given the default one. */
export const boundTo = (claim: KubeObject, volume: KubeObject): KubeObject =>
  withSpec(claim, {
    storageClassName: storageClassOf(claim)?.name ?? storageClassOf(volume)?.name ?? '',
    volumeName: volume.metadata.name,
  });

/**
 * No free volume has the label, nor is one made for a claim that asks for labels; one
 * that is reserved for the claim is bound to it all the same. A name in `volumeName`
 * would do as well, but could never be corrected.
 */
export function waitingFor(claim: KubeObject, volume: string | undefined): KubeObject {
  const selector = fieldsAt(claim, 'spec', 'selector');
  const label = { [WAITED_FOR_LABEL]: bounded(volume ?? 'unknown', LABEL_LIMIT) };
  const matchLabels = { ...fieldsAt(selector, 'matchLabels'), ...label };
  return withSpec(claim, { selector: { ...selector, matchLabels } });
}

/** What is no claim is answered as it is; a claim is bound as the existing one, as none of that can be changed. */
export function asBound(claim: KubeObject, existing: KubeObject): KubeObject {
  if (kindOf(claim) !== 'PersistentVolumeClaim') return claim;
  const fields = ['volumeName', 'selector', 'storageClassName'].flatMap((name) => {
    const value = at(existing, 'spec', name);
    return value === undefined ? [] : [[name, value] as const];
  });
  return withSpec(claim, Object.fromEntries(fields));
}

/**
 * The volume of the source for the claim there. It is kept when the claim is deleted:
 * its data is that of the source as well.
 * @param there volumes of the region, one of which may have the name
 */
export function volumeFor(
  claim: KubeObject,
  had: SourceVolume,
  marks: Marks,
  there: readonly KubeObject[],
): KubeObject {
  const { namespace = '', name } = claim.metadata;
  const isTaken = there.some(({ metadata }) => metadata.name === had.name);
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: {
      name: isTaken ? distinctName(had.name, [namespace, name], NAME_LIMIT) : had.name,
      ...marks,
    },
    spec: {
      ...had.spec,
      storageClassName: storageClassOf(claim)?.name ?? textAt(had.spec, 'storageClassName') ?? '',
      persistentVolumeReclaimPolicy: 'Retain',
      claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name },
    },
  };
}

/** Harmless when it is there. @returns what stands in the way. @throws KubeError */
export async function provideVolume(
  volume: KubeObject,
  claim: KubeObject,
  target: Cluster,
  signal: AbortSignal,
): Promise<Occupied | undefined> {
  const there = await createOrFind(volume, target, signal);
  return isReservedFor(there, claim) ? undefined : occupiedBy(there, target);
}

export const givenAnotherVolume = (object: KubeObject, volume: string, { name }: Cluster): PlacedClaim => ({
  object,
  provide: async () => describeGiven(volume, name),
});

/** @param region that has the free volume */
export const describeGiven = (volume: string, region: string): Occupied => ({
  cause: `${region} would give it the free PersistentVolume ${volume}, with whatever is in that, instead of a new one`,
  remedy: `reserve ${volume} for the claim that it is meant for by spec.claimRef, or delete it there`,
});
