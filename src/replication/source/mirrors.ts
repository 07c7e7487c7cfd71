/** Manages the mirrors of all source clusters. Each runs for as long as a scenario reads from it. */
import { type Millis, millis } from '../../domain/base/time.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { sharedClient } from '../../system/kube/confined-cluster.ts';
import { linkAbort } from '../../system/runtime/deadline.ts';
import { describeError } from '../../system/runtime/log.ts';
import { createMirror, MARK_INTERVAL, type Mirror, type MirrorDeps } from './mirror.ts';

export type Mirrors = ReturnType<typeof createMirrors>;

interface MirrorEntry {
  readonly mirror: Mirror;
  readonly stop: AbortController;
  isRunning: boolean;
}

/**
 * @param signal ends all watches
 * @param interval the interval between maintenance rounds. Default: {@link MARK_INTERVAL}
 */
export function createMirrors(deps: MirrorDeps, signal: AbortSignal, interval: Millis = MARK_INTERVAL) {
  const entries = new Map<string, MirrorEntry>();
  const of = (client: Cluster): MirrorEntry => {
    const cluster = sharedClient(client);
    const found = entries.get(cluster.name);
    if (found?.mirror.cluster === cluster) return found;
    found?.stop.abort(new Error('the client was replaced'));
    const stop = new AbortController();
    const entry = { mirror: createMirror(cluster, deps), stop, isRunning: false };
    entries.set(cluster.name, entry);
    return entry;
  };
  return {
    /** Returns a cluster's mirror. A recreated client, for example for another server, gets a new one. */
    of: (cluster: Cluster): Mirror => of(cluster).mirror,
    /** Starts maintaining a cluster's mirror. Idempotent. */
    keep: (cluster: Cluster): void => {
      const entry = of(cluster);
      if (entry.isRunning) return;
      entry.isRunning = true;
      run(entry, deps, interval, signal).catch((error: unknown) =>
        deps.log.error(
          { cluster: cluster.name, error: describeError(error) },
          'a source mirror stopped because of an internal error',
        ),
      );
    },
  };
}

/** Runs maintenance rounds until no scenario reads from the mirror or the signal aborts. */
async function run(
  entry: MirrorEntry,
  { clock }: MirrorDeps,
  interval: Millis,
  signal: AbortSignal,
): Promise<void> {
  const { mirror, stop } = entry;
  const unfollow = linkAbort(signal, stop);
  try {
    while (mirror.isWanted()) {
      await mirror.maintain(stop.signal);
      await clock.sleep(mirror.isWarmingUp() ? millis(interval / 10) : interval, stop.signal);
    }
  } catch (error) {
    if (!stop.signal.aborted) throw error;
  } finally {
    unfollow();
    mirror.stop();
    entry.isRunning = false;
  }
}
