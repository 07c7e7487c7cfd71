/** Verifies the volume copies of a recovery point, each with its replication method. */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { methodNameOf } from '../../../domain/data/volumes/methods.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import type { Confirmation, VerifyContext } from '../methods/method.ts';
import { byMethod } from '../methods/methods.ts';

/**
 * @param recovery undefined while it is known to be unreachable
 * @throws KubeError when it refuses a request, StoreError
 */
export async function verifyVolumeCopies(
  manifest: PointManifest,
  spec: DRScenarioSpec,
  recovery: Cluster | undefined,
  deps: Omit<VerifyContext, 'manifest' | 'spec' | 'recovery'>,
  signal: AbortSignal,
): Promise<Confirmation> {
  const results: Confirmation[] = [];
  for (const { method, items } of byMethod(manifest.volumes ?? [], methodNameOf))
    if (items.length > 0)
      results.push(await method.verify(items, { ...deps, manifest, spec, recovery }, signal));
  return {
    problems: results.flatMap(({ problems }) => problems),
    warnings: results.flatMap(({ warnings }) => warnings),
    restored: results.flatMap(({ restored }) => restored),
  };
}
