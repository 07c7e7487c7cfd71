/** Gives an e2e test file the lab of its worker. Call `await getLab()` in a beforeAll. */
import { inject } from 'vitest';
import { attachLab } from '../../hack/lab/lab.ts';
import type { Lab } from '../../hack/lab/types.ts';

/**
 * Returns the worker's lab with everything running. It restarts what an earlier file killed, and heals failed zones
 * and cut, delayed or throttled links. Objects that earlier files left in the clusters remain, so use your own
 * namespaces.
 */
export async function getLab(): Promise<Lab> {
  // Worker IDs start at 1, and each worker runs one file at a time.
  const worker = Number(process.env['VITEST_POOL_ID']);
  const directory = inject('labDirectories')[worker - 1];
  if (directory === undefined) throw new Error(`worker ${worker} has no lab`);
  const lab = await attachLab(directory);
  await Promise.all(
    [lab.source, lab.recovery, lab.objective].map(async (cluster) => {
      await cluster.link.heal();
      await cluster.link.delay(0);
      await cluster.link.throttle(0);
      await cluster.start();
      await Promise.all(cluster.zones.map((zone) => zone.heal()));
    }),
  );
  return lab;
}
