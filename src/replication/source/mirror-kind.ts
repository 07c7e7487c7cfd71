/**
 * The mirror of one kind: a watch-based cache of the objects that scenarios read, and how recently it is known to have
 * been current. mirror.ts decides which kinds are mirrored.
 */

import type { KubeObject, ObjectRef } from '../../api/object.ts';
import { memoize } from '../../domain/base/memoize.ts';
import { between, type Millis, type Tick } from '../../domain/base/time.ts';
import type { Cluster, Informer, ResourceType } from '../../system/kube/cluster.ts';
import type { Key } from '../../system/kube/controller/reconciler.ts';
import { type Size, SizeTally, sizeOf } from '../../system/memory/object-size.ts';
import { exceeds } from '../../system/memory/size-limits.ts';
import { caughtUpAt, isSameVersionSequence, type Mark } from './mirror-marks.ts';
import type { PvcUse } from './pvc-use.ts';
import { compactSourceObject, type SourceList } from './reader.ts';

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

export interface WatchOptions {
  /** For the objects of one namespace, which can grow at any time between two captures. */
  readonly limit: Size | undefined;
  readonly watchTimeout: Millis | undefined;
  /** Only for Pods. */
  readonly pvcUse: PvcUse | undefined;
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
    if (limit === undefined) return compact;
    const { namespace = '', name } = object.metadata;
    const tally = sizes.getOrInsert(namespace, new SizeTally());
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
  const names = has.everything || (!wanted.everything && isSubset(wanted.names, has.names));
  return names && isSubset(wanted.namespaces, has.namespaces);
}

function isSubset(part: ReadonlySet<string>, whole: ReadonlySet<string>): boolean {
  return [...part].every((member) => whole.has(member));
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

export function objectOf(kind: MirroredKind, key: Key): KubeObject | undefined {
  return kind.informer.get(key);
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
  listed: SourceList,
  before: Tick,
): SourceList {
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
