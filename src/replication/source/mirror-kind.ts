/**
 * The mirror of one kind: a watch-based cache of the objects that scenarios read, and how recently it is known to have
 * been current. mirror.ts decides which kinds are mirrored.
 */

import { at } from '../../api/fields.ts';
import type { KubeObject, ObjectRef } from '../../api/object.ts';
import { memoize } from '../../domain/base/memoize.ts';
import { between, type Clock, type Millis, type Tick, tick } from '../../domain/base/time.ts';
import { claimNamesOf } from '../../domain/objects/pod-template.ts';
import type { Cluster, Informer, ObjectList, ResourceType } from '../../system/kube/cluster.ts';
import { type Key, keyText } from '../../system/kube/controller/reconciler.ts';
import { compareVersions, isAtMost } from '../../system/kube/resource-version.ts';
import { type Size, SizeTally, sizeOf } from '../../system/memory/object-size.ts';
import { exceeds } from '../../system/memory/size-limits.ts';
import { compactSourceObject } from './reader.ts';

// Determines how current a mirror is.
//
// A mark is one small consistent read of the source. It shows that nothing newer than `version` had been written at
// `at`, a time on our own clock just before the request. A watch that has reached `version` has therefore delivered
// everything written before `at`. Nothing else shows freshness: a quiet watch, an open connection or a late event says
// nothing about the present. An API server that has lost its etcd cannot answer a mark.
//
//     mark (at, 310)          bookmark 314                now
//         |----------------------->|------------------------|
//         '-- everything written before `at` has been received: current as of `at`

export interface Mark {
  readonly at: Tick;
  /** The source's resourceVersion at that time. */
  readonly version: string;
}

/** At ten-second intervals this covers more than twenty minutes. Watches get a bookmark about every minute. */
const MAX_MARKS = 128;

/**
 * @param marks oldest first
 * @returns undefined if the source's resource version decreased. Its etcd was then replaced or restored, and all
 *   cached data is invalid.
 */
export function withMark(marks: readonly Mark[], next: Mark): readonly Mark[] | undefined {
  const last = marks.at(-1);
  const order = last === undefined ? 0 : compareVersions(last.version, next.version);
  if (order === undefined || order > 0) return undefined;
  return [...marks, next].slice(-MAX_MARKS);
}

/**
 * The latest moment as of which a watch at `position` has delivered everything;
 * undefined when no mark is old enough.
 */
export function caughtUpAt(marks: readonly Mark[], position: string): Tick | undefined {
  return marks.findLast(({ version }) => isAtMost(version, position))?.at;
}

/**
 * Whether a kind's resource versions come from the same sequence as the marks. Kinds on an aggregated server or a
 * separate etcd have unrelated versions, which shows when they do not fall between two marks.
 * @param before a mark taken before the kind was first listed
 * @param position the kind's version before the mark `after` was taken
 */
export function isSameVersionSequence(before: Mark, position: string, after: Mark): boolean {
  return isAtMost(before.version, position) && isAtMost(position, after.version);
}

/** Short-lived namespaces would otherwise be remembered without limit. */
const MAX_SKIPPED = 10_000;

/** The cached part of a kind: namespaces for a namespaced kind; names, or everything, for a cluster-scoped one. */
export interface Coverage {
  readonly namespaces: ReadonlySet<string>;
  readonly names: ReadonlySet<string>;
  readonly everything: boolean;
}

/** The scope of one read: a namespace, a single object, or the whole kind. */
export interface ReadScope {
  readonly type: ResourceType;
  readonly namespace: string | undefined;
  /** Undefined for a list. */
  readonly name: string | undefined;
}

export interface MirroredKind {
  readonly type: ResourceType;
  readonly coverage: Coverage;
  /** For a namespace outside `coverage`: false if the watch has never seen an object in it. */
  readonly mayHaveSkipped: (namespace: string) => boolean;
  readonly informer: Informer;
  readonly watchTimeout: Millis | undefined;
  /** Only for Pods. */
  readonly pvcUse: PvcUse | undefined;
  /** The last mark before the watch started. */
  readonly startedAfter: Mark;
  /** Whether its resource versions are comparable with marks; undefined until a mark follows its first list. */
  comparable: boolean | undefined;
  /** By namespace: when an API list last matched the cache, and the cache content at that time. */
  readonly checks: Map<string, { readonly at: Tick; readonly content: readonly KubeObject[] }>;
  /** The namespace ('' for a cluster-scoped kind) that outgrew the size limit. The watch has then stopped. */
  oversized(): string | undefined;
  stop(): void;
}

export interface WatchOptions extends Pick<MirroredKind, 'watchTimeout' | 'pvcUse'> {
  /** For the objects of one namespace, which can grow at any time between two captures. */
  readonly limit: Size;
}

export function startKind(
  cluster: Cluster,
  type: ResourceType,
  coverage: Coverage,
  startedAfter: Mark,
  { limit, watchTimeout, pvcUse }: WatchOptions,
): MirroredKind {
  const stop = new AbortController();
  const skipped = new Set<string>();
  const keep = ({ metadata: { namespace, name } }: KubeObject): boolean => {
    if (namespace === undefined) return coverage.everything || coverage.names.has(name);
    if (!coverage.namespaces.has(namespace) && skipped.size < MAX_SKIPPED) skipped.add(namespace);
    return coverage.namespaces.has(namespace);
  };
  const sizes = new Map<string, SizeTally>();
  let oversized: string | undefined;
  const transform = (object: KubeObject): KubeObject => {
    pvcUse?.record(object);
    const compact = compactSourceObject(object);
    const { namespace = '', name } = object.metadata;
    const tally = sizes.getOrInsertComputed(namespace, () => new SizeTally());
    tally.set(name, sizeOf(compact));
    if (exceeds(tally, limit)) {
      oversized ??= namespace;
      stop.abort(new Error('the kind is too large to mirror'));
    }
    return compact;
  };
  const onChange = (ref: ObjectRef): void => {
    if (informer.get(ref) === undefined) sizes.get(ref.namespace ?? '')?.delete(ref.name);
  };
  const onList = (): void => pvcUse?.reset();
  const informer = cluster.informer(type, { keep, transform, onChange, onList, watchTimeout }, stop.signal);
  return {
    type,
    coverage,
    mayHaveSkipped: (namespace) => skipped.size === MAX_SKIPPED || skipped.has(namespace),
    informer,
    watchTimeout,
    pvcUse,
    oversized: () => oversized,
    startedAfter,
    comparable: undefined,
    checks: new Map(),
    stop: () => stop.abort(new Error('no scenario reads this kind any more')),
  };
}

/** Whether `has` includes all of `wanted`. */
export function coversAll(has: Coverage, wanted: Coverage): boolean {
  const names = has.everything || (!wanted.everything && wanted.names.isSubsetOf(has.names));
  return names && wanted.namespaces.isSubsetOf(has.namespaces);
}

export function covers({ everything, names, namespaces }: Coverage, { namespace, name }: ReadScope): boolean {
  if (namespace !== undefined) return namespaces.has(namespace);
  return everything || (name !== undefined && names.has(name));
}

/** Checks that the kind's versions are comparable with a mark taken after the watch reached `position`. */
export function checkHistory(kind: MirroredKind, position: string | undefined, mark: Mark): void {
  if (position === undefined || kind.comparable === false) return;
  kind.comparable = isSameVersionSequence(kind.startedAfter, position, mark);
}

/** Returns the latest time at which the cache of a namespace, or of the whole kind, is known to have been current. */
export function currentAsOf(
  { informer, comparable, checks }: MirroredKind,
  marks: readonly Mark[],
  namespace: string | undefined,
): Tick | undefined {
  const position = informer.position();
  if (position === undefined) return undefined;
  const fromWatch = comparable === true ? caughtUpAt(marks, position) : undefined;
  const last = checks.get(namespace ?? '');
  // Events received since the check may predate it, so the check counts only while the cache is unchanged.
  const fromList = last?.content === informer.list() ? last.at : undefined;
  if (fromWatch === undefined || fromList === undefined) return fromWatch ?? fromList;
  return fromWatch > fromList ? fromWatch : fromList;
}

/** Returns the cached objects of a namespace, or of the whole kind. */
export function contentOf(kind: MirroredKind, namespace: string | undefined): readonly KubeObject[] {
  const all = kind.informer.list();
  return namespace === undefined ? all : (byNamespace(all).get(namespace) ?? NOTHING);
}

const NOTHING: readonly KubeObject[] = [];

/** Keyed by the informer's list, which is a new array after every change. */
const byNamespace = memoize((all: readonly KubeObject[]) =>
  Map.groupBy(all, ({ metadata }) => metadata.namespace ?? ''),
);

/**
 * Compares the cache with an API list requested at `before`. If they match, the cache was current at that time.
 * @returns the list, sharing unchanged objects with the cache to save memory
 */
export function check(
  kind: MirroredKind,
  namespace: string | undefined,
  listed: ObjectList,
  before: Tick,
): ObjectList {
  const cached = contentOf(kind, namespace);
  const items = listed.items.map((object) => {
    const known = kind.informer.get(object.metadata);
    return known !== undefined && versionOf(known) === versionOf(object) ? known : object;
  });
  const isPosition = kind.informer.position() !== undefined;
  if (isPosition && areSame(items, cached))
    kind.checks.set(namespace ?? '', { at: before, content: kind.informer.list() });
  return { ...listed, items };
}

/** Whether two reads contain the same objects at the same resource versions. */
export function areSame(a: readonly KubeObject[], b: readonly KubeObject[]): boolean {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  const versions = new Set(a.map(versionOf));
  return b.every((object) => versions.has(versionOf(object)));
}

/** Servers set a uid and a resourceVersion on every object. An object without them equals only itself. */
function versionOf(object: KubeObject): unknown {
  const { uid, resourceVersion } = object.metadata;
  return uid === undefined || resourceVersion === undefined ? object : `${uid} ${resourceVersion}`;
}

export const isFresh = (currentAt: Tick | undefined, now: Tick, freshness: Millis): currentAt is Tick =>
  currentAt !== undefined && between(currentAt, now) <= freshness;

const MAX_PVCS = 20_000;

/**
 * Remembers when the watch of Pods last saw each PVC in a Pod. A list would miss a Pod that came and went.
 */
export class PvcUse {
  readonly #clock: Pick<Clock, 'tick'>;
  readonly #seenAt = new Map<string, Tick>();
  #knownSince = tick(Number.POSITIVE_INFINITY);

  constructor(clock: Pick<Clock, 'tick'>) {
    this.#clock = clock;
  }

  /** Call it whenever events may have been missed. Any PVC may have been used until now. */
  reset(): void {
    this.#seenAt.clear();
    this.#knownSince = this.#clock.tick();
  }

  /** Call it for every event, including deletions. */
  record(pod: KubeObject): void {
    for (const name of claimNamesOf(at(pod, 'spec'))) this.note({ ...pod.metadata, name });
  }

  note(pvc: Key): void {
    if (this.#seenAt.size >= MAX_PVCS) this.reset();
    this.#seenAt.set(keyText(pvc), this.#clock.tick());
  }

  /** No Pod with this PVC has been created, changed or deleted since the result. */
  quietSince(pvc: Key): Tick {
    return this.#seenAt.get(keyText(pvc)) ?? this.#knownSince;
  }
}
