/** Reads from the recovery region whether restored PVCs have the data of their recovery point. */
import { parseRefKey } from '../../../api/object.ts';
import type { PvcDataState } from '../../../domain/data/volumes/pvc-data-state.ts';
import { describeUsed } from '../../../domain/data/volumes/surviving-volume.ts';
import { isBoundTo } from '../../../domain/data/volumes/volume-binding.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import { getOne } from '../../../system/kube/requests.ts';
import { PVCS } from '../../../system/kube/resource-types.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { methodOf } from '../methods/methods.ts';
import { survivorOf } from '../place/pre-bind.ts';
import type { VerificationTarget } from './shared-lists.ts';
import { checkUncopiedPvc } from './uncopied-pvcs.ts';

const CONCURRENCY = 16;

/** @param manifest with the recovery region's names. @throws KubeError */
export async function verifyRestoredPvcs(
  manifest: PointManifest,
  keys: readonly string[],
  context: VerificationTarget,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, PvcDataState>> {
  const wanted = new Set(keys);
  const volumes = (manifest.volumes ?? []).filter(({ claim }) => wanted.has(claim));
  const results = await inParallel(volumes, CONCURRENCY, async (volume) => {
    const dataState =
      (await survivorState(volume.claim, manifest, context, signal)) ??
      (await methodOf(volume)?.prove(volume, manifest, context, signal));
    return dataState === undefined ? [] : [[volume.claim, dataState] as const];
  });
  const copied = new Map(results.flat());
  const others = keys.filter((key) => !copied.has(key));
  const uncopied = await inParallel(others, CONCURRENCY, async (key) => {
    const dataState = await checkUncopiedPvc(manifest, key, context, signal);
    return dataState === undefined ? [] : [[key, dataState] as const];
  });
  return new Map([...copied, ...uncopied.flat()]);
}

async function survivorState(
  key: string,
  manifest: PointManifest,
  { target }: VerificationTarget,
  signal: AbortSignal,
): Promise<PvcDataState | undefined> {
  const ref = target.name === manifest.sourceRegion ? parseRefKey(key) : undefined;
  const pvc = ref && (await getOne(target, PVCS, ref, signal));
  const volume = pvc && (await survivorOf(pvc, manifest, target, signal));
  if (pvc === undefined || volume === undefined) return undefined;
  return isBoundTo(volume, pvc)
    ? { kind: 'kept', message: describeUsed(volume, manifest), isShared: false }
    : { kind: 'pending', message: `waiting to be bound to PersistentVolume ${volume.metadata.name}` };
}
