/**
 * Reads the source through the mirror: from the cache where that is known to be fresh enough, otherwise from the API.
 * It records every read so that it can be repeated, and tracks the time of the oldest data that it returned.
 */
import type { KubeObject } from '../../api/object.ts';
import type { Clock, Millis, Tick } from '../../domain/base/time.ts';
import { kindName } from '../../domain/objects/kinds.ts';
import type { ObjectList } from '../../system/kube/cluster.ts';
import { MAX_PARALLEL_REQUESTS } from '../../system/kube/requests.ts';
import type { SizeBudget } from '../../system/memory/size-limits.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import type { Mirror } from './mirror.ts';
import { areSame, check, contentOf, isFresh, type ReadScope } from './mirror-kind.ts';
import { getFrom, type Kinds, listFrom, type SourceReader } from './reader.ts';

/** One read and its result. */
export interface Read extends ReadScope {
  /** Empty if a single object was requested and does not exist. */
  readonly found: readonly KubeObject[];
}

export interface MirrorReader extends SourceReader {
  /** Everything that was read is at least as recent as this time. */
  asOf(): Tick;
  /** Returns what was read, each part once. */
  reads(): readonly Read[];
}

export interface ReaderOptions {
  /** Older cached data is read from the API instead. Zero bypasses the cache. */
  readonly freshness: Millis;
  /** See {@link Mirror.kind}. */
  readonly notBefore?: Tick | undefined;
  readonly clock: Clock;
  /** Counts every object that is read. A read throws ScenarioTooLargeError once it is exceeded. */
  readonly budget?: SizeBudget;
}

/** @throws KubeError */
export async function mirrorReader(
  mirror: Mirror,
  { freshness, notBefore, clock, budget }: ReaderOptions,
  signal: AbortSignal,
): Promise<MirrorReader> {
  const served = await mirror.servedKinds(freshness, signal);
  let { asOf } = served;
  const requests = new Map<string, Promise<ObjectList>>();
  const reads = new Map<string, Read>();
  const notLaterThan = (moment: Tick): void => {
    if (moment < asOf) asOf = moment;
  };

  /** Reads each part only once, so that one capture sees a consistent result. */
  const once = (part: ReadScope, read: () => Promise<ObjectList>): Promise<ObjectList> =>
    requests.getOrInsertComputed(partKey(part), async () => {
      const result = await read();
      for (const object of result.items) budget?.add(object);
      reads.set(partKey(part), { ...part, found: result.items });
      return result;
    });

  const list: SourceReader['list'] = async (type, namespace, listSignal) => {
    const kind = mirror.kind({ type, namespace, name: undefined }, notBefore);
    const currentAt = kind && mirror.currentAsOf(kind, namespace);
    const position = kind?.informer.position();
    const now = clock.tick();
    if (kind !== undefined && position !== undefined && isFresh(currentAt, now, freshness)) {
      notLaterThan(currentAt);
      return { items: contentOf(kind, namespace), resourceVersion: position };
    }
    const listed = await listFrom(mirror.cluster, type, namespace, listSignal, budget);
    notLaterThan(now);
    return kind === undefined ? listed : check(kind, namespace, listed, now);
  };

  const get: SourceReader['get'] = async (type, key, getSignal) => {
    const kind = mirror.kind({ type, namespace: key.namespace, name: key.name });
    const currentAt = kind && mirror.currentAsOf(kind, key.namespace);
    const now = clock.tick();
    const isCached = kind !== undefined && isFresh(currentAt, now, freshness);
    const object = isCached ? kind.informer.get(key) : await getFrom(mirror.cluster, type, key, getSignal);
    notLaterThan(isCached ? currentAt : now);
    return object;
  };

  return {
    kinds: served.kinds,
    list: (type, namespace, listSignal) =>
      once({ type, namespace, name: undefined }, () => list(type, namespace, listSignal)),
    get: async (type, key, getSignal) => {
      const { items } = await once({ type, namespace: key.namespace, name: key.name }, async () => {
        const object = await get(type, key, getSignal);
        return { items: object === undefined ? [] : [object], resourceVersion: '' };
      });
      return items[0];
    },
    asOf: () => asOf,
    reads: () => [...reads.values()],
  };
}

export const partKey = ({ type, namespace = '', name = '' }: ReadScope): string =>
  `${kindName(type.group, type.kind)} ${namespace} ${name}`;

/** Repeats earlier reads and reports whether all results are unchanged. @throws KubeError */
export async function areUnchanged(
  reads: readonly Read[],
  reader: SourceReader,
  signal: AbortSignal,
): Promise<boolean> {
  const same = await inParallel(reads, MAX_PARALLEL_REQUESTS, async ({ type, namespace, name, found }) => {
    if (name === undefined) return areSame(found, (await reader.list(type, namespace, signal)).items);
    const object = await reader.get(type, namespace === undefined ? { name } : { namespace, name }, signal);
    return areSame(found, object === undefined ? [] : [object]);
  });
  return same.every((isSame) => isSame);
}

/** Returns a fingerprint of the source's served and failed APIs. If it changes, different kinds must be read. */
export function kindsFingerprint({ all, failed }: Kinds): string {
  return JSON.stringify([all.map(({ verbs, ...type }) => ({ ...type, verbs: verbs.toSorted() })), failed]);
}
