/**
 * Keeps a cache of one kind in sync with a cluster until it is stopped. A failed list, a broken or idle watch, an
 * expired resourceVersion and a server restart are all retried with backoff. A failing handler cannot stop it.
 *
 *     list ──► watch ──(timeout, idle, disconnect)──► resume the watch
 *      ▲         │
 *      └─────────┴──(410, idle twice, other errors)
 */

import type { KubeObject, ObjectRef } from '../../../api/object.ts';
import {
  between as elapsedBetween,
  formatDuration,
  type Millis,
  millis,
  minutes,
  seconds,
  type Tick,
} from '../../../domain/base/time.ts';
import { type BackoffPolicy, backoffDelay, randomBetween } from '../../runtime/backoff.ts';
import { linkAbort, orAborted, scopedAbort } from '../../runtime/deadline.ts';
import { describeError, type Log } from '../../runtime/log.ts';
import { errorFromFailure } from '../client/status-error.ts';
import type { Transport, TransportOptions } from '../client/transport.ts';
import { watchEvents } from '../client/watch-stream.ts';
import { collectionPath, query, withoutManagedFields } from '../client/wire.ts';
import type { Informer, InformerOptions, ObjectList, ResourceType } from '../cluster.ts';
import { KubeError } from '../errors.ts';
import { mayBeOutdated } from '../resource-version.ts';
import { createObjectCache, type ObjectCache } from './object-cache.ts';

export interface InformerTiming {
  /** The watch timeout is drawn from this range, as in client-go, to spread load across servers. */
  readonly watchFrom: Millis;
  readonly watchTo: Millis;
  /** A watch that is idle this long is considered dead. Active kinds get a bookmark about every minute. */
  readonly silence: Millis;
  readonly backoff: BackoffPolicy;
  /** A watch that lasted this long was healthy, so its end does not count as a failure. */
  readonly healthyAfter: Millis;
}

export const DEFAULT_INFORMER_TIMING: InformerTiming = {
  watchFrom: minutes(5),
  watchTo: minutes(10),
  silence: seconds(130),
  backoff: { base: millis(500), max: seconds(15) },
  healthyAfter: seconds(10),
};

interface InformerDeps extends Pick<TransportOptions, 'clock' | 'random' | 'observer'> {
  readonly transport: Transport;
  readonly log: Log;
  readonly timing: InformerTiming;
  /** @param change applied to each object as it arrives */
  readonly list: (signal: AbortSignal, change: (object: KubeObject) => KubeObject) => Promise<ObjectList>;
}

interface InformerState {
  readonly deps: InformerDeps;
  readonly type: ResourceType;
  readonly options: InformerOptions;
  readonly cache: ObjectCache;
  readonly stopped: AbortSignal;
  /** Where the next watch begins; undefined: list first. */
  resourceVersion: string | undefined;
  lastActivity: Tick | undefined;
  /** When the current watch was opened; undefined between watches. */
  openedAt: Tick | undefined;
  /** Why the last list or watch was refused. */
  lastError: KubeError | undefined;
  /** The last watch hit the idle timeout, and no event has arrived since. */
  silent: boolean;
}

/** Returns the object as it is stored in the cache. */
function transformed({ options, deps, type }: InformerState, object: KubeObject): KubeObject {
  try {
    return (options.transform ?? withoutManagedFields)(object);
  } catch (error) {
    const fields = { cluster: deps.transport.cluster, kind: type.kind, error: describeError(error) };
    deps.log.error(fields, 'informer transform failed, caching the object unchanged');
    return object;
  }
}

/** Handlers only enqueue; one that throws, or returns a promise that rejects, is logged and changes nothing. */
function notify({ options, deps, type }: InformerState, ref: ObjectRef): void {
  const failed = (error: unknown): void =>
    deps.log.error(
      { cluster: deps.transport.cluster, kind: type.kind, error: describeError(error) },
      'informer change handler failed',
    );
  try {
    const result: unknown = options.onChange?.(ref);
    if (result instanceof Promise) result.catch(failed);
  } catch (error) {
    failed(error);
  }
}

const stalenessOf = ({ lastActivity, deps }: InformerState): Millis | undefined =>
  lastActivity === undefined ? undefined : elapsedBetween(lastActivity, deps.clock.tick());

/** How a watch ended. */
interface WatchEnd {
  readonly reason: string;
  /** The next watch cannot resume from this one, so a new list is needed. */
  readonly relist: boolean;
  readonly failed: boolean;
  readonly message?: string;
}

/** A watch received nothing for too long. The connection may be half open. */
class SilentWatchError extends Error {
  override readonly name = 'SilentWatchError';
  readonly code = 'Silent';
}

/** @throws what opening or reading throws; SilentWatchError; the reason of the stop */
export async function watch(running: InformerState): Promise<WatchEnd> {
  const { transport, clock } = running.deps;
  // Its end releases the connection if the stream was not read to the end.
  using attempt = scopedAbort(running.stopped);
  try {
    const bytes = await transport.stream(watchRequest(running), attempt.signal);
    // The server accepted our resourceVersion and sends newer events immediately, so the cache counts as current.
    const opened = clock.tick();
    running.lastActivity = opened;
    running.openedAt = opened;
    running.lastError = undefined;
    const finished = new AbortController();
    const watchdog = abortWhenIdle(running, attempt, finished.signal);
    try {
      return await takeEvents(running, bytes);
    } finally {
      finished.abort();
      await watchdog;
    }
  } catch (error) {
    attempt.signal.throwIfAborted();
    throw error;
  }
}

/** Applies events to the cache until the server ends the watch. */
async function takeEvents(running: InformerState, bytes: AsyncIterable<Uint8Array>): Promise<WatchEnd> {
  for await (const event of watchEvents(bytes)) {
    running.lastActivity = running.deps.clock.tick();
    running.silent = false;
    switch (event.kind) {
      case 'unreadable':
        return { reason: 'Malformed', relist: true, failed: true };
      case 'error':
        return event.gone
          ? { reason: 'Gone', relist: true, failed: false }
          : { reason: `Status${event.status}`, relist: true, failed: true };
      case 'bookmark':
        running.resourceVersion = event.resourceVersion;
        break;
      case 'changed':
      case 'deleted': {
        const kept = running.options.keep?.(event.object) ?? true;
        const object = kept ? transformed(running, event.object) : event.object;
        const isGone = event.kind === 'deleted' || !kept;
        const ref = isGone ? running.cache.remove(object) : running.cache.set(object);
        // Advance before calling the handler, so that the event is not replayed whatever the handler does.
        running.resourceVersion = event.object.metadata.resourceVersion ?? running.resourceVersion;
        if (ref !== undefined) notify(running, ref);
      }
    }
  }
  return { reason: 'TimedOut', relist: false, failed: false };
}

async function abortWhenIdle(running: InformerState, attempt: AbortController, finished: AbortSignal) {
  const [{ clock }, limit] = [running.deps, running.deps.timing.silence];
  while (!finished.aborted) {
    const left = limit - (stalenessOf(running) ?? 0);
    if (left <= 0) {
      attempt.abort(new SilentWatchError(`no watch events received for ${formatDuration(limit)}`));
      return;
    }
    // Rejects only because the watch finished, which ends the loop.
    await clock.sleep(millis(left), finished).catch(() => undefined);
  }
}

function watchRequest({ deps: { random, timing }, type, options, resourceVersion }: InformerState) {
  const { namespace, labelSelector, fieldSelector } = options;
  const timeout = options.watchTimeout ?? randomBetween(timing.watchFrom, timing.watchTo, random);
  const search = query({
    watch: true,
    allowWatchBookmarks: true,
    resourceVersion,
    timeoutSeconds: Math.ceil(timeout / 1000),
    labelSelector,
    fieldSelector,
  });
  const path = `${collectionPath(type, namespace)}${search}`;
  return { verb: 'watch', method: 'GET', path, kind: type.kind, repeat: 'once' } as const;
}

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
    staleness: () => stalenessOf(running),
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
