/** A writer for each Pod: it appends a row, by the test's clock, for as long as its region's API server has the Pod. */
import { readFile } from 'node:fs/promises';
import { setInterval } from 'node:timers/promises';
import type { LabCluster } from '../../../hack/lab/types.ts';
import { livePods } from '../../../src/fencing/pods.ts';
import { connect } from '../connect.ts';

export interface Row {
  readonly region: string;
  /** Milliseconds since 1970: it was written between these. */
  readonly from: number;
  readonly to: number;
}

/** They ask past the operator's link, so a region that Antipode cannot reach writes on. */
export async function startWriters(regions: readonly LabCluster[], namespace: string) {
  const rows: Row[] = [];
  const stop = new AbortController();
  const clusters = await Promise.all(
    regions.map(async (region) => connect(region, await readFile(region.kubeconfig, 'utf8'))),
  );
  const writing = (async () => {
    for await (const _ of setInterval(100)) {
      if (stop.signal.aborted) return;
      for (const cluster of clusters) {
        const from = Date.now();
        const pods = await livePods(
          cluster,
          { region: cluster.name, namespaces: [namespace] },
          new AbortController().signal,
        );
        if (pods.length > 0) rows.push({ region: cluster.name, from, to: Date.now() });
      }
    }
  })();
  return {
    /** In the order in which they were written. */
    rows: rows as readonly Row[],
    stop: async () => {
      stop.abort();
      await writing;
      await Promise.all(clusters.map((cluster) => cluster.close()));
    },
  };
}
