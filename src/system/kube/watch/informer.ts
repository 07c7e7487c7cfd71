/**
 * Keeps a cache of one kind in sync with a cluster until it is stopped. A failed list, a broken or idle watch, an
 * expired resourceVersion and a server restart are all retried with backoff. A failing handler cannot stop it.
 *
 *     list ──► watch ──(timeout, idle, disconnect)──► resume the watch
 *      ▲         │
 *      └─────────┴──(410, idle twice, other errors)
 */
import { between as elapsedBetween } from '../../../domain/base/time.ts';
import { backoffDelay } from '../../runtime/backoff.ts';
import { linkAbort, orAborted } from '../../runtime/deadline.ts';
import { describeError } from '../../runtime/log.ts';
import { errorFromFailure } from '../client/status-error.ts';
import type { Informer, InformerOptions, ResourceType } from '../cluster.ts';
import { KubeError } from '../errors.ts';
import { mayBeOutdated } from '../resource-version.ts';
import { type InformerDeps, type InformerState, notify, transformed } from './informer-state.ts';
import { SilentWatchError, type WatchEnd, watch } from './informer-watch.ts';
import { createObjectCache } from './object-cache.ts';

/** Starts immediately, and stops permanently when either signal aborts. */
export function startInformer(
  deps: InformerDeps,
  type: ResourceType,
  options: InformerOptions,
  { signal, closed }: { readonly signal: AbortSignal; readonly closed: AbortSignal },
): Informer {
  const stop = new AbortController();
  const unfollow = [linkAbort(signal, stop), linkAbort(closed, stop)];
  const running: InformerState = {
    deps,
    type,
    options,
    cache: createObjectCache(),
    stopped: stop.signal,
    resourceVersion: undefined,
    lastActivity: undefined,
    openedAt: undefined,
    lastError: undefined,
    silent: false,
  };
  const synced = new Promise<void>((resolve, reject) => {
    run(running, resolve)
      .catch((error: unknown) => {
        if (!stop.signal.aborted)
          deps.log.error(
            { kind: type.kind, error: describeError(error) },
            'informer stopped by an unexpected error',
          );
        reject(error instanceof Error ? error : new Error('stopped'));
      })
      .finally(() => unfollow.forEach((undo) => undo()));
  });
  // Avoids an unhandled rejection if the informer stops while no caller awaits the first list.
  synced.catch(() => undefined);
  return {
    get: (key) => running.cache.get(key),
    list: (where) => running.cache.list(where),
    synced: (waiting) => orAborted(synced, waiting),
    staleness: () =>
      running.lastActivity === undefined
        ? undefined
        : elapsedBetween(running.lastActivity, deps.clock.tick()),
    position: () => running.resourceVersion,
    lastError: () => running.lastError,
    isWatching: () => running.openedAt !== undefined && !stop.signal.aborted,
  };
}

/** @throws only when stopped */
async function run(running: InformerState, synced: () => void): Promise<never> {
  const { clock, random, observer, log, timing, transport } = running.deps;
  const { kind } = running.type;
  for (let failures = 0; ;) {
    const end = await listAndWatch(running, synced);
    if (end.relist) running.resourceVersion = undefined;
    observer.watchRestart({ cluster: transport.cluster, kind, reason: end.reason });
    // Time spent in a list or watch request that eventually fails does not count as healthy.
    const { openedAt } = running;
    running.openedAt = undefined;
    const healthyAfter = Math.min(timing.healthyAfter, (running.options.watchTimeout ?? Infinity) / 2);
    const healthy = openedAt !== undefined && elapsedBetween(openedAt, clock.tick()) >= healthyAfter;
    if (healthy) failures = 0;
    // A planned end needs no pause; a server that ends every watch at once does.
    if (healthy && !end.failed) continue;
    const delay = backoffDelay(timing.backoff, failures, random);
    failures += 1;
    const fields = { cluster: transport.cluster, kind, reason: end.reason, error: end.message, delay };
    log[end.failed ? 'warn' : 'debug'](fields, 'restarting watch');
    await clock.sleep(delay, running.stopped);
  }
}

/** One round: a list when needed, then one watch. @throws only when stopped */
async function listAndWatch(running: InformerState, synced: () => void): Promise<WatchEnd> {
  try {
    if (running.resourceVersion === undefined) {
      await relist(running);
      synced();
    }
    const end = await watch(running);
    running.stopped.throwIfAborted();
    return end;
  } catch (error) {
    running.stopped.throwIfAborted();
    return endOf(error, running);
  }
}

function endOf(error: unknown, running: InformerState): WatchEnd {
  const { deps, type } = running;
  const message = describeError(error);
  if (error instanceof SilentWatchError) {
    // A quiet kind is indistinguishable from a dead connection. Resuming from the same version is cheap and loses
    // nothing. If the resumed watch is idle too, the version itself may be invalid, so relist.
    const again = running.silent;
    running.silent = !again;
    return { reason: 'Silent', relist: again, failed: false, message };
  }
  const context = { cluster: deps.transport.cluster, verb: 'watch', kind: type.kind };
  const cause = error instanceof KubeError ? error : errorFromFailure(error, context);
  const { code } = cause;
  running.lastError = code === 'Unreachable' ? undefined : cause;
  // If the other cluster is accepted, the cached objects and their version mean nothing there.
  const isOutdated = mayBeOutdated(code) || cause.otherCluster !== undefined;
  return { reason: code, relist: isOutdated, failed: code !== 'Gone', message };
}

async function relist(running: InformerState): Promise<void> {
  const { items, resourceVersion } = await running.deps.list(running.stopped, (object) =>
    transformed(running, object),
  );
  running.stopped.throwIfAborted();
  running.lastActivity = running.deps.clock.tick();
  const changed = running.cache.replaceAll(items);
  running.resourceVersion = resourceVersion;
  running.options.onList?.();
  for (const ref of changed) notify(running, ref);
}
