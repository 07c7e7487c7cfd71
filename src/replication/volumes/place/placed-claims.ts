/**
 * This file makes the claims of a point as they are written into a region. It makes each so
 * that it gets the data that the point has, its own volume, or a new one, and never one that
 * happens to be free there.
 */
import { fieldsAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { RECOVERY_POINT_ANNOTATION, SCENARIO_LABEL, scenarioLabel } from '../../../api/ownership.ts';
import { kindOf } from '../../../domain/graph/kinds.ts';
import type { PointVolume } from '../../../domain/protection/point.ts';
import { omit } from '../../objects/editing.ts';
import type { Marks } from '../kinds.ts';
import type { PlacedClaim, ProvideContext } from '../methods/method.ts';
import { methodOf } from '../methods/methods.ts';
import { asEmpty } from './as-empty.ts';
import { asBound, boundTo, givenAnotherVolume, provideVolume, volumeFor, waitingFor } from './own-volume.ts';
import { placeClaim } from './place-claim.ts';

export interface PlacedClaims {
  /**
   * @param object to be written, of whatever kind
   * @param existing ours that is to be changed
   * @returns undefined for what is no claim. @throws KubeError
   */
  placed(
    key: string,
    object: KubeObject,
    existing: KubeObject | undefined,
    signal: AbortSignal,
  ): Promise<PlacedClaim | undefined>;
}

export interface PlacingDeps extends ProvideContext {
  readonly scenario: { readonly namespace: string; readonly name: string };
}

export function placedClaims(deps: PlacingDeps): PlacedClaims {
  const volumes = new Map((deps.point.manifest.volumes ?? []).map((volume) => [volume.claim, volume]));
  return {
    placed: async (key, object, existing, signal) => {
      if (kindOf(object) !== 'PersistentVolumeClaim') return undefined;
      const volume = volumes.get(key);
      const method = methodOf(volume);
      if (volume !== undefined && method !== undefined)
        return method.provide(volume, object, existing, deps, signal);
      return existing === undefined
        ? created(deps, key, volume, object, signal)
        : changed(deps, volume, object, existing, signal);
    },
  };
}

async function created(
  deps: PlacingDeps,
  key: string,
  volume: PointVolume | undefined,
  claim: KubeObject,
  signal: AbortSignal,
): Promise<PlacedClaim> {
  const { point, target, lists, request } = deps;
  const { placement, volumes } = await placeClaim({ claim, volume, request }, lists, signal);
  switch (placement.kind) {
    case 'own':
      return { object: boundTo(withoutSource(claim), placement.volume) };
    case 'restored':
      return restored(deps, volume, withoutSource(claim), volumes);
    case 'waits': {
      const name = volume?.volume?.name ?? textAt(point.object(key), 'spec', 'volumeName');
      return { object: waitingFor(withoutSource(claim), name) };
    }
    case 'given-another':
      return givenAnotherVolume(claim, placement.volume, target);
    case 'new':
      break;
  }
  return asEmpty(claim, point.manifest);
}

/** It is bound, or waits; of the latter the user may have said since that its storage is reached. */
async function changed(
  deps: PlacingDeps,
  volume: PointVolume | undefined,
  claim: KubeObject,
  existing: KubeObject,
  signal: AbortSignal,
): Promise<PlacedClaim> {
  const empty = asEmpty(claim, deps.point.manifest, existing);
  const object = asBound(empty.object, existing);
  const notes = [empty.note, keptClass(claim, existing)].filter((note) => note !== undefined);
  const given = notes.length === 0 ? {} : { note: notes.join('; ') };
  if (textAt(existing, 'status', 'phase') === 'Bound') return { ...given, object };
  const { lists, request } = deps;
  const { placement, volumes } = await placeClaim({ claim: existing, volume, request }, lists, signal);
  if (placement.kind !== 'restored') return { ...given, object };
  const { provide } = restored(deps, volume, existing, volumes);
  return provide === undefined ? { ...given, object } : { ...given, object, provide };
}

/** Says that a claim goes on with the storage class that it has, where the point has another by now. */
function keptClass(claim: KubeObject, existing: KubeObject): string | undefined {
  const [wanted, has] = [claim, existing].map((one) => textAt(one, 'spec', 'storageClassName') ?? '');
  if (wanted === '' || has === '' || wanted === has) return undefined;
  return `${claim.kind} ${claim.metadata.name} keeps its storage class ${has} and its data; the source's has ${wanted}, which a claim cannot change to`;
}

function restored(
  { point, scenario, target }: PlacingDeps,
  volume: PointVolume | undefined,
  claim: KubeObject,
  there: readonly KubeObject[],
): PlacedClaim {
  const had = volume?.volume;
  if (had === undefined) return { object: claim };
  const marks: Marks = {
    labels: { [SCENARIO_LABEL]: scenarioLabel(scenario) },
    annotations: { [RECOVERY_POINT_ANNOTATION]: point.manifest.name },
  };
  const made = volumeFor(claim, had, marks, there);
  return { object: boundTo(claim, made), provide: (signal) => provideVolume(made, claim, target, signal) };
}

/** A claim with a volume of its own is filled from nothing. */
const withoutSource = (claim: KubeObject): KubeObject => ({
  ...claim,
  spec: omit(fieldsAt(claim, 'spec') ?? {}, ['dataSource', 'dataSourceRef']),
});
