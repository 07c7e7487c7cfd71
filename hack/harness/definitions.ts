/** Applies CRDs, and waits until the API server serves them. */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Cluster, LabCluster } from '../lab/types.ts';
import { waitFor } from './wait.ts';

/**
 * Retries `kubectl wait`, which fails on a CRD that has no status yet.
 * @param names CRD names, such as `widgets.shop.example.com`
 * @throws DeadlineError
 */
export function untilEstablished(cluster: Cluster, names: readonly string[]): Promise<string> {
  const crds = names.map((name) => `crd/${name}`);
  return waitFor({ what: `${names.join(', ')} to be served`, seconds: 120 }, () =>
    cluster.kubectl(['wait', '--for=condition=Established', '--timeout=10s', ...crds]),
  );
}

/**
 * Applying Antipode's CRDs takes six seconds of CPU time even if nothing changes, and most test files need them. So
 * they are skipped if this manifest was applied last and nothing has written to them since.
 */
export async function applyDefinitions(
  cluster: LabCluster,
  manifest: string,
  names: readonly string[],
): Promise<void> {
  const marker = async () => {
    const versions = await cluster.kubectl([
      'get',
      'crd',
      ...names,
      '--ignore-not-found',
      '-o',
      'jsonpath={..metadata.resourceVersion}',
    ]);
    return join(
      cluster.directory,
      `applied-${createHash('sha256').update(manifest).update(versions).digest('hex')}`,
    );
  };
  if (existsSync(await marker())) return;
  await cluster.kubectl(['apply', '--server-side', '--force-conflicts', '-f', '-'], { input: manifest });
  await untilEstablished(cluster, names);
  await writeFile(await marker(), '');
}
