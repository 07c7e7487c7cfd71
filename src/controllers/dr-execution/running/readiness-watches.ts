/**
 * Watches restored objects, so that a step is checked as soon as they are ready instead of being polled twice a
 * second. All executions share one watch per region and kind. An event only makes the step due: the step still reads
 * the object itself, so a stale or broken watch can cost time but never gives a wrong result.
 */
import type { KubeObject } from '../../../api/object.ts';
import { SCENARIO_LABEL } from '../../../api/ownership.ts';
import { type Clock, seconds } from '../../../domain/base/time.ts';
import type { Cluster, Informer, ResourceType } from '../../../system/kube/cluster.ts';
import { sharedClient } from '../../../system/kube/confined-cluster.ts';
import { type Key, keyText } from '../../../system/kube/controller/reconciler.ts';
import { compareVersions } from '../../../system/kube/resource-version.ts';
import { scopedAbort } from '../../../system/runtime/deadline.ts';

export interface WatchRequest {
  readonly cluster: Cluster;
  readonly type: ResourceType;
  /** The object as the step has read it. Only later versions are considered. */
  readonly seen: KubeObject;
  /** Whether this version is ready or has failed. */
  readonly isSettled: (object: KubeObject) => boolean;
  readonly onSettled: () => void;
}

export interface Subscription {
  readonly hasSettled: () => boolean;
  /** Whether a change would be noticed now. */
  readonly isLive: () => boolean;
  readonly end: () => void;
}

export type ReadinessWatches = ReturnType<typeof createReadinessWatches>;

/** A watch stays open this long without subscribers, because the next unit or execution usually needs it too. */
const IDLE_TIME = seconds(30);

interface KindWatch {
  readonly informer: Informer;
  /** By `namespace/name`. */
  readonly subscribers: Map<string, Set<() => void>>;
}

/** @param lifetime ends all watches */
export function createReadinessWatches(clock: Clock, lifetime: AbortSignal) {
  const watches = new WeakMap<Cluster, Map<string, KindWatch>>();
  const startWatch = (cluster: Cluster, type: ResourceType, onStopped: () => void): KindWatch => {
    const stop = scopedAbort(lifetime);
    const subscribers: KindWatch['subscribers'] = new Map();
    const onChange = (key: Key): void => {
      for (const check of subscribers.get(keyText(key)) ?? []) check();
    };
    const stopWhenIdle = async (): Promise<void> => {
      do await clock.sleep(IDLE_TIME, stop.signal);
      while (subscribers.size > 0);
      onStopped();
      stop[Symbol.dispose]();
    };
    // Rejects only when the lifetime ends, which also stops the informer.
    stopWhenIdle().catch(() => undefined);
    const informer = cluster.informer(type, { labelSelector: SCENARIO_LABEL, onChange }, stop.signal);
    return { informer, subscribers };
  };
  const watchOf = (cluster: Cluster, type: ResourceType): KindWatch => {
    const kinds = watches.getOrInsert(cluster, new Map());
    const id = `${type.resource}.${type.version}.${type.group}`;
    return kinds.getOrInsertComputed(id, () => startWatch(cluster, type, () => kinds.delete(id)));
  };
  return {
    watch: (request: WatchRequest) =>
      subscribe(watchOf(sharedClient(request.cluster), request.type), request),
  };
}

function subscribe(
  { informer, subscribers }: KindWatch,
  { seen, isSettled, onSettled }: WatchRequest,
): Subscription {
  const key = keyText(seen.metadata);
  let hasSettled = false;
  const check = (): void => {
    const object = informer.get(seen.metadata);
    if (hasSettled || object === undefined || !isLater(object, seen) || !isSettled(object)) return;
    hasSettled = true;
    onSettled();
  };
  const checks = subscribers.getOrInsert(key, new Set()).add(check);
  check();
  return {
    hasSettled: () => hasSettled,
    isLive: () => informer.isWatching() && seen.metadata.labels?.[SCENARIO_LABEL] !== undefined,
    end: () => {
      if (checks.delete(check) && checks.size === 0) subscribers.delete(key);
    },
  };
}

const isLater = (object: KubeObject, seen: KubeObject): boolean =>
  (compareVersions(object.metadata.resourceVersion ?? '', seen.metadata.resourceVersion ?? '') ?? 0) > 0;
