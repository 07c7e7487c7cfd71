/**
 * Serves reads from the informers of a cluster, without ever hiding a write of this process. An object that was
 * written is returned from the write's response until the watch has delivered it. Changes by other clients appear
 * when the watch delivers them. Whenever the watch is in doubt, the read goes to the API server.
 */

import { textAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject } from '../../../api/object.ts';
import { compareText } from '../../../domain/base/sorting.ts';
import { between, type Clock, seconds, type Tick } from '../../../domain/base/time.ts';
import { kindName } from '../../../domain/objects/kinds.ts';
import { withoutManagedFields } from '../client/wire.ts';
import type {
  Cluster,
  FieldValue,
  Informer,
  InformerOptions,
  ListOptions,
  ObjectList,
  ResourceType,
} from '../cluster.ts';
import { type Key, keyText } from '../controller/reconciler.ts';
import type { KindName } from '../requests.ts';
import { isAtMost } from '../resource-version.ts';

export interface ReadCache {
  /** Reads from the API server. All writes and informers must go through this client or `cached`. */
  readonly live: Cluster;
  /** The same, but `get` and `list` use the informers where they can. */
  readonly cached: Cluster;
}

/** A watch that has not delivered a write after this time is lagging or dead. */
const DELIVERY_TIME = seconds(2);

/** A write that the watch has not delivered yet. */
type Write =
  | { readonly kind: 'stored'; readonly at: Tick; readonly object: KubeObject }
  /** `after` is the version of an earlier write that has not been delivered either. */
  | {
      readonly kind: 'deleted';
      readonly at: Tick;
      readonly key: Key;
      readonly uid: string | undefined;
      readonly after: string | undefined;
    };

interface WatchedKind {
  readonly informer: Informer;
  readonly options: InformerOptions;
  /** By `namespace/name`. */
  readonly undelivered: Map<string, Write>;
  /** When a write last failed. It may have been stored all the same, or rejected because the cache is stale. */
  failedAt: Tick | undefined;
}

export function createReadCache(cluster: Cluster, clock: Pick<Clock, 'tick'>): ReadCache {
  const kinds = new Map<string, WatchedKind>();
  const idOf = ({ group, kind }: KindName): string => kindName(group, kind);
  const kindOf = ({ apiVersion, kind }: KubeObject): KindName => ({ group: groupOf(apiVersion), kind });

  const track = async <T>(
    type: KindName,
    write: Promise<T>,
    record: (watched: WatchedKind, result: T) => void,
  ) => {
    const watched = kinds.get(idOf(type));
    if (watched === undefined) return write;
    try {
      const result = await write;
      record(watched, result);
      return result;
    } catch (error) {
      watched.failedAt = clock.tick();
      throw error;
    }
  };
  const stored = (type: KindName, write: Promise<KubeObject>, isDryRun = false): Promise<KubeObject> =>
    isDryRun ? write : track(type, write, (watched, object) => recordStored(watched, object, clock.tick()));
  const usable = (type: ResourceType): WatchedKind | undefined => {
    const watched = kinds.get(idOf(type));
    return watched !== undefined && isCurrent(watched, clock.tick()) ? watched : undefined;
  };

  const live: Cluster = {
    ...cluster,
    apply: (object, options, signal) =>
      stored(kindOf(object), cluster.apply(object, options, signal), options.dryRun),
    create: (object, signal, options) =>
      stored(kindOf(object), cluster.create(object, signal, options), options?.dryRun),
    replace: (object, signal, options) => stored(kindOf(object), cluster.replace(object, signal, options)),
    mergePatch: (type, key, patch, signal) => stored(type, cluster.mergePatch(type, key, patch, signal)),
    remove: (type, key, signal, options) =>
      track(type, cluster.remove(type, key, signal, options), (watched, isDeleted) => {
        if (isDeleted && options?.dryRun !== true) recordDeleted(watched, key, options?.uid, clock.tick());
      }),
    informer: (type, options, signal) => {
      const informer = cluster.informer(type, options, signal);
      if (!kinds.has(idOf(type)))
        kinds.set(idOf(type), { informer, options, undelivered: new Map(), failedAt: undefined });
      return informer;
    },
  };
  const cached: Cluster = {
    ...live,
    get: async (type, key, signal) => {
      const watched = usable(type);
      const write = watched?.undelivered.get(keyText(key));
      if (
        watched === undefined ||
        write?.kind === 'deleted' ||
        selectionOf({}, watched.options) === undefined
      )
        return cluster.get(type, key, signal);
      return write?.object ?? watched.informer.get(key);
    },
    list: async (type, options, signal) => {
      const watched = usable(type);
      return (watched && cachedList(watched, options)) ?? cluster.list(type, options, signal);
    },
  };
  return { live, cached };
}

function recordStored(watched: WatchedKind, object: KubeObject, at: Tick): void {
  const key = keyText(object.metadata);
  const earlier = watched.undelivered.get(key);
  // The responses to concurrent writes can arrive in any order.
  const isOvertaken =
    earlier?.kind === 'stored' && isAtMost(object.metadata.resourceVersion, versionOf(earlier));
  if (!isOvertaken)
    watched.undelivered.set(key, { kind: 'stored', at, object: withoutManagedFields(object) });
  forgetDelivered(watched);
}

function recordDeleted(watched: WatchedKind, key: Key, requiredUid: string | undefined, at: Tick): void {
  const earlier = watched.undelivered.get(keyText(key));
  const known = earlier?.kind === 'stored' ? earlier.object : watched.informer.get(key);
  const uid = requiredUid ?? known?.metadata.uid;
  watched.undelivered.set(keyText(key), {
    kind: 'deleted',
    at,
    key,
    uid,
    after: earlier && versionOf(earlier),
  });
}

const versionOf = (write: Write): string | undefined =>
  write.kind === 'stored' ? write.object.metadata.resourceVersion : write.after;

function forgetDelivered({ informer, undelivered }: WatchedKind): void {
  for (const [key, write] of undelivered) if (isDelivered(write, informer)) undelivered.delete(key);
}

function isDelivered(write: Write, informer: Informer): boolean {
  const isReached = isAtMost(versionOf(write), informer.position());
  if (write.kind === 'stored') return isReached;
  const { uid, deletionTimestamp } = informer.get(write.key)?.metadata ?? {};
  const isDeleted = uid === undefined || uid !== write.uid || deletionTimestamp !== undefined;
  return isDeleted && (write.after === undefined || isReached);
}

function isCurrent(watched: WatchedKind, now: Tick): boolean {
  forgetDelivered(watched);
  const { informer, undelivered, failedAt } = watched;
  const isOverdue = (since: Tick): boolean => between(since, now) > DELIVERY_TIME;
  // Whatever broke the write may also have broken the watch, so wait for a sign of life.
  const hasRecovered = (since: Tick): boolean =>
    isOverdue(since) && (informer.staleness() ?? Infinity) < between(since, now);
  return (
    informer.isWatching() &&
    (failedAt === undefined || hasRecovered(failedAt)) &&
    ![...undelivered.values()].some(({ at }) => isOverdue(at))
  );
}

/** @returns undefined if only the API server can answer */
function cachedList(
  { informer, options, undelivered }: WatchedKind,
  request: ListOptions,
): ObjectList | undefined {
  const selection = selectionOf(request, options);
  const resourceVersion = informer.position();
  const writes = [...undelivered.values()];
  const written = writes.flatMap((write) => (write.kind === 'stored' ? [write.object] : []));
  // A deleted object may be gone or still have finalizers.
  if (selection === undefined || resourceVersion === undefined || written.length < writes.length)
    return undefined;
  const items = [
    ...selectObjects(informer, selection).filter(({ metadata }) => !undelivered.has(keyText(metadata))),
    ...written.filter((object) => isSelected(object, selection)),
  ];
  return {
    items: items.toSorted((a, b) => compareText(keyText(a.metadata), keyText(b.metadata))),
    resourceVersion,
  };
}

// Answers a list request from an informer's objects, if its selectors only test for equality or existence.

/** One condition of a selector. Without `value`, the field only has to exist. */
interface Term {
  readonly path: readonly string[];
  readonly value: string | undefined;
}

export type Selection = readonly Term[];

const LABEL_TERM = /^([\w./-]+)(?:=([\w.-]*))?$/;
const FIELD_TERM = /^([\w.]+)=([\w.-]+)$/;

const split = (selector: string | undefined): readonly string[] => selector?.split(',') ?? [];

/**
 * @param watched the options of the informer
 * @returns undefined if the informer may lack objects that the request selects, or if a selector is not supported
 */
function selectionOf(request: ListOptions, watched: ListOptions): Selection | undefined {
  const labels = split(request.labelSelector);
  const isCovered =
    watched.namespace === undefined &&
    watched.fieldSelector === undefined &&
    split(watched.labelSelector).every((term) => labels.includes(term));
  const hasCallbacks = [request, watched].some(({ keep, transform }) => (keep ?? transform) !== undefined);
  if (!isCovered || hasCallbacks) return undefined;
  const terms = [
    ...labels.map((text) => parseTerm(LABEL_TERM, text, (name) => ['metadata', 'labels', name])),
    ...split(request.fieldSelector).map((text) => parseTerm(FIELD_TERM, text, (name) => name.split('.'))),
    ...(request.namespace === undefined
      ? []
      : [{ path: ['metadata', 'namespace'], value: request.namespace }]),
  ];
  return terms.every((term) => term !== undefined) ? terms : undefined;
}

function parseTerm(
  pattern: RegExp,
  text: string,
  pathOf: (name: string) => readonly string[],
): Term | undefined {
  const [, name, value] = pattern.exec(text) ?? [];
  return name === undefined ? undefined : { path: pathOf(name), value };
}

const isSelected = (object: KubeObject, selection: Selection): boolean =>
  selection.every(({ path, value }) => {
    const actual = textAt(object, ...path);
    return value === undefined ? actual !== undefined : actual === value;
  });

const selectObjects = (informer: Pick<Informer, 'list'>, selection: Selection): readonly KubeObject[] =>
  informer
    .list(selection.find((term): term is FieldValue => term.value !== undefined))
    .filter((object) => isSelected(object, selection));
