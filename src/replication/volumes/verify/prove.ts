/** Reads from the recovery region whether restored PVCs have the data of their recovery point. */
import type { PointManifest } from '../../../domain/protection/point.ts';
import type { Evidence } from '../../../domain/volumes/evidence.ts';
import { inParallel } from '../../../kube/parallel.ts';
import { methodOf } from '../methods/methods.ts';
import { ownVolumes } from './own-volume.ts';
import type { ProofTarget } from './shared-lists.ts';

const PARALLEL = 16;

/** @param manifest as it reads in the recovery region. @throws KubeError */
export async function proveClaims(
  manifest: PointManifest,
  keys: readonly string[],
  to: ProofTarget,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Evidence>> {
  const wanted = new Set(keys);
  const volumes = (manifest.volumes ?? []).filter(({ claim }) => wanted.has(claim));
  const proven = await inParallel(volumes, PARALLEL, async (volume) => {
    const evidence = await methodOf(volume)?.prove(volume, manifest, to, signal);
    return evidence === undefined ? [] : [[volume.claim, evidence] as const];
  });
  const copied = new Map(proven.flat());
  const others = keys.filter((key) => !copied.has(key));
  return new Map([...copied, ...(await ownVolumes(manifest, others, to, signal))]);
}
