/** Waits until the API server serves new CRDs. */
import type { Cluster } from '../lab/types.ts';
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
