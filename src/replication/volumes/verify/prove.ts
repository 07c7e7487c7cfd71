/** Reads from the recovery region whether restored PVCs have the data of their recovery point. */
import type { PointManifest } from '../../../domain/protection/point.ts';
import type { Evidence } from '../../../domain/volumes/evidence.ts';
import { inParallel } from '../../../kube/parallel.ts';
import { methodOf } from '../methods/methods.ts';
import { ownVolumes } from './own-volume.ts';
import type { ProofTarget } from './shared-lists.ts';

const CONCURRENCY = 16;

/** @param manifest with the recovery region's names. @throws KubeError */
export async function proveClaims(
  manifest: PointManifest,
  keys: readonly string[],
  context: ProofTarget,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Evidence>> {
  const wanted = new Set(keys);
  const volumes = (manifest.volumes ?? []).filter(({ claim }) => wanted.has(claim));
  const results = await inParallel(volumes, CONCURRENCY, async (volume) => {
    const dataState = await methodOf(volume)?.prove(volume, manifest, context, signal);
    return dataState === undefined ? [] : [[volume.claim, dataState] as const];
  });
  const copied = new Map(results.flat());
  const others = keys.filter((key) => !copied.has(key));
  return new Map([...copied, ...(await ownVolumes(manifest, others, context, signal))]);
}
