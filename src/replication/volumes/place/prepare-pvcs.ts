/**
 * Builds the PVCs that a restore writes to a region. Each gets the recovery point's data, its own volume, or a new
 * one, and never an unrelated volume that happens to be available.
 */

import { textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { RECOVERY_POINT_ANNOTATION, SCENARIO_LABEL, scenarioLabel } from '../../../api/ownership.ts';
import { withoutInitAnnotations } from '../../../domain/data/volumes/init-annotations.ts';
import { describeUnused, describeUsed } from '../../../domain/data/volumes/surviving-volume.ts';
import { describeMissingVolume, isReservedFor } from '../../../domain/data/volumes/volume-binding.ts';
import {
  asPopulated,
  asPrePopulated,
  hasAnnotation,
  isDataVolumePvc,
  POPULATED_FOR,
  PRE_POPULATED,
} from '../../../domain/graph/kubevirt/disks.ts';
import { kindOf } from '../../../domain/objects/kinds.ts';
import { DATA_VOLUME, siblingKey } from '../../../domain/objects/kubevirt/kinds.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import { PVCS } from '../../../system/kube/resource-types.ts';
import { normalize } from '../../objects/normalize.ts';
import { createOrFind, nameConflictWith } from '../fill/name-conflict.ts';
import type { OwnerMetadata } from '../kinds.ts';
import type { PreparedPvc, ProvideContext } from '../methods/method.ts';
import { methodOf } from '../methods/methods.ts';
import {
  asBound,
  asEmptyPvc,
  blockedByExistingVolume,
  boundTo,
  reserveSurvivor,
  survivorOf,
  volumeFor,
  waitingFor,
  withoutSource,
} from './pre-bind.ts';
import { ifCapturedIn, type PredictedBinding, predictVolumeBinding } from './predict-binding.ts';

export type PvcPreparer = ReturnType<typeof createPvcPreparer>;

export interface PvcPreparerDeps extends ProvideContext {
  readonly scenario: { readonly namespace: string; readonly name: string };
}

/** One PVC of the recovery point. */
interface PvcRestore extends PvcPreparerDeps {
  readonly key: string;
  readonly volume: PointVolume | undefined;
}

export function createPvcPreparer(deps: PvcPreparerDeps) {
  const volumes = new Map((deps.point.manifest.volumes ?? []).map((volume) => [volume.claim, volume]));
  const pvcOf = (key: string): PvcRestore => ({ ...deps, key, volume: volumes.get(key) });
  return {
    /** Whether the PVC would get a volume that has survived, and so needs no copy. @throws KubeError */
    hasSurvivor: async (key: string, claim: KubeObject, signal: AbortSignal): Promise<boolean> =>
      (await predictNew(pvcOf(key), claim, signal)).placement.kind === 'survived',
    /**
     * @param object the object to write, of any kind
     * @param existing our existing object that is being updated
     * @returns undefined if the object is neither a PVC nor a DataVolume. @throws KubeError
     */
    placed: async (
      key: string,
      object: KubeObject,
      existing: KubeObject | undefined,
      signal: AbortSignal,
    ): Promise<PreparedPvc | undefined> => {
      if (kindOf(object) === DATA_VOLUME) {
        const disk = pvcOf(siblingKey(object, 'PersistentVolumeClaim'));
        const hasData = await hasDiskData(disk, object, existing, signal);
        return { object: hasData ? asPrePopulated(object) : withoutInitAnnotations(object).claim };
      }
      if (kindOf(object) !== 'PersistentVolumeClaim') return undefined;
      const pvc = pvcOf(key);
      if (existing === undefined) return prepareNew(pvc, object, signal);
      const method = methodOf(pvc.volume);
      if (pvc.volume && method && !(await survivorOf(existing, deps.point.manifest, deps.target, signal)))
        return method.provide(pvc.volume, withData(pvc, object), existing, deps, signal);
      const claim = hasAnnotation(existing, POPULATED_FOR) ? withData(pvc, object) : object;
      return prepareExisting(pvc, claim, existing, signal);
    },
  };
}

/** Marks a PVC that has its data, if it is the disk of a DataVolume. */
function withData({ point, key }: PvcRestore, claim: KubeObject): KubeObject {
  const isDisk = isDataVolumePvc(point.object(key) ?? claim, (owner) => point.object(owner));
  return isDisk ? asPopulated(claim) : claim;
}

/** Whether the PVC of a DataVolume has or will get a volume with data. @throws KubeError */
async function hasDiskData(
  pvc: PvcRestore,
  dataVolume: KubeObject,
  existing: KubeObject | undefined,
  signal: AbortSignal,
): Promise<boolean> {
  if (methodOf(pvc.volume) !== undefined) return true;
  const live = await pvc.target.get(PVCS, dataVolume.metadata, signal);
  if (live !== undefined) return hasAnnotation(live, POPULATED_FOR) || hasAnnotation(existing, PRE_POPULATED);
  const captured = pvc.point.object(pvc.key);
  if (captured === undefined) return false;
  const { placement } = await predictNew(pvc, normalize(captured), signal);
  // This includes a PVC that is blocked by an unrelated volume, which an import would overwrite.
  return placement.kind !== 'new';
}

function predictNew(pvc: PvcRestore, claim: KubeObject, signal: AbortSignal): Promise<PredictedBinding> {
  const { point, target, lists, request, volume } = pvc;
  const capturedHere = ifCapturedIn(target.name, point.manifest);
  return predictVolumeBinding({ claim, volume, request, capturedHere }, lists, signal);
}

async function prepareNew(pvc: PvcRestore, claim: KubeObject, signal: AbortSignal): Promise<PreparedPvc> {
  const { volume, target } = pvc;
  const { manifest } = pvc.point;
  const method = methodOf(volume);
  const fromCopy =
    volume && method && (() => method.provide(volume, withData(pvc, claim), undefined, pvc, signal));
  if (target.name !== manifest.sourceRegion)
    return fromCopy?.() ?? asPlaced(pvc, claim, await predictNew(pvc, claim, signal));
  const binding = await predictNew(pvc, claim, signal);
  const { placement, volumes } = binding;
  if (placement.kind === 'survived') return asPlaced(pvc, claim, binding);
  const unused = describeUnused(claim, volumes, manifest);
  // A PVC that was created without its copied data could never get it.
  if (fromCopy !== undefined && placement.kind === 'waits') {
    const missing = { sourceVolume: volume?.volume, name: undefined, why: placement.why };
    const { cause, remedy } = describeMissingVolume(missing, manifest, target.name);
    const message = [`${cause}: ${remedy}`, ...unused].join('; ');
    return { object: claim, provide: async () => ({ kind: 'failed', message }) };
  }
  const prepared = (await fromCopy?.()) ?? asPlaced(pvc, claim, binding);
  return unused.length === 0
    ? prepared
    : { ...prepared, note: [prepared.note ?? [], unused].flat().join('; ') };
}

/** Prepares a PVC that gets no copied data. */
function asPlaced(pvc: PvcRestore, claim: KubeObject, { placement, volumes }: PredictedBinding): PreparedPvc {
  const { point, target, key, volume } = pvc;
  const filled = withData(pvc, claim);
  switch (placement.kind) {
    case 'survived':
      return {
        object: boundTo(filled, placement.volume),
        note: describeUsed(placement.volume, point.manifest),
        provide: (signal) => reserveSurvivor(placement.volume, point.manifest, target, signal),
      };
    case 'own':
      return { object: boundTo(filled, placement.volume) };
    case 'restored':
      return withRecreatedVolume(pvc, filled, volumes);
    case 'waits': {
      const name = volume?.volume?.name ?? textAt(point.object(key), 'spec', 'volumeName');
      return { object: waitingFor(withoutSource(filled), name) };
    }
    case 'given-another':
      return blockedByExistingVolume(claim, placement.volume, target);
    case 'new':
      break;
  }
  return asEmptyPvc(claim, point.manifest);
}

/** Updates an existing PVC. If it is still Pending, the user may since have declared its storage as shared. */
async function prepareExisting(
  pvc: PvcRestore,
  claim: KubeObject,
  existing: KubeObject,
  signal: AbortSignal,
): Promise<PreparedPvc> {
  const empty = asEmptyPvc(claim, pvc.point.manifest, existing);
  const object = asBound(empty.object, existing);
  const notes = [empty.note, keptClassNote(claim, existing)].filter((note) => note !== undefined);
  const prepared = { object, ...(notes.length > 0 && { note: notes.join('; ') }) };
  if (textAt(existing, 'status', 'phase') === 'Bound') return prepared;
  const binding = { claim: existing, volume: pvc.volume, request: pvc.request };
  const { placement, volumes } = await predictVolumeBinding(binding, pvc.lists, signal);
  if (placement.kind !== 'restored') return prepared;
  return { ...withRecreatedVolume(pvc, existing, volumes), ...prepared };
}

/** Returns a note if the existing PVC keeps its StorageClass although the recovery point has a different one. */
function keptClassNote(claim: KubeObject, existing: KubeObject): string | undefined {
  const [sourceClass, existingClass] = [claim, existing].map(
    (pvc) => textAt(pvc, 'spec', 'storageClassName') ?? '',
  );
  if (sourceClass === '' || existingClass === '' || sourceClass === existingClass) return undefined;
  return `${claim.kind} ${claim.metadata.name} keeps its StorageClass ${existingClass} and its data: the source uses ${sourceClass}, but the class of a PVC cannot be changed`;
}

function withRecreatedVolume(
  { point, scenario, target, volume }: PvcRestore,
  claim: KubeObject,
  existingVolumes: readonly KubeObject[],
): PreparedPvc {
  const sourceVolume = volume?.volume;
  if (sourceVolume === undefined) return { object: claim };
  const marks: OwnerMetadata = {
    labels: { [SCENARIO_LABEL]: scenarioLabel(scenario) },
    annotations: { [RECOVERY_POINT_ANNOTATION]: point.manifest.name },
  };
  const recreated = volumeFor(claim, sourceVolume, marks, existingVolumes);
  return {
    object: boundTo(claim, recreated),
    provide: async (signal) => {
      const existing = await createOrFind(recreated, target, signal);
      return isReservedFor(existing, claim) ? undefined : nameConflictWith(existing, target);
    },
  };
}
