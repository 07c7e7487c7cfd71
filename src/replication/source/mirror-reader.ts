/**
 * Reads the source through the mirror: from the cache where that is known to be fresh enough, otherwise from the API.
 * It records every read so that it can be repeated, and tracks the time of the oldest data that it returned.
 */
import type { KubeObject } from '../../api/object.ts';
import type { Clock, Millis, Tick } from '../../domain/base/time.ts';
import { kindName } from '../../domain/objects/kinds.ts';
import type { ResourceType } from '../../system/kube/cluster.ts';
import type { Key } from '../../system/kube/controller/reconciler.ts';
import type { SizeBudget } from '../../system/memory/size-limits.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import { getFrom, listFrom } from './direct-reader.ts';
import type { Mirror } from './mirror.ts';
import { areSame, check, contentOf, isFresh, objectOf, type ReadScope } from './mirror-kind.ts';
import type { Kinds, SourceList, SourceReader } from './reader.ts';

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
  readonly budget?: SizeBudget | undefined;
}

/** The maximum number of concurrent requests, the same as for a capture. */
const PARALLEL = 8;

/** @throws KubeError */
export async function mirrorReader(
  mirror: Mirror,
  options: ReaderOptions,
  signal: AbortSignal,
): Promise<MirrorReader> {
  const { kinds, asOf } = await mirror.servedKinds(options.freshness, signal);
  const state: ReaderState = { ...options, mirror, requests: new Map(), reads: new Map(), asOf };
  return {
    kinds,
    list: (type, namespace, listSignal) =>
      once(state, { type, namespace, name: undefined }, () => list(state, type, namespace, listSignal)),
    get: async (type, key, getSignal) => {
      const part = { type, namespace: key.namespace, name: key.name };
      const result = await once(state, part, () => get(state, type, key, getSignal));
      return result.items[0];
    },
    asOf: () => state.asOf,
    reads: () => [...state.reads.values()],
  };
}

interface ReaderState extends ReaderOptions {
  readonly mirror: Mirror;
  readonly requests: Map<string, Promise<SourceList>>;
  readonly reads: Map<string, Read>;
  asOf: Tick;
}

export const partKey = ({ type, namespace = '', name = '' }: ReadScope): string =>
  `${kindName(type.group, type.kind)} ${namespace} ${name}`;

/** Reads each part only once, so that one capture sees a consistent result. */
function once(state: ReaderState, part: ReadScope, read: () => Promise<SourceList>): Promise<SourceList> {
  const key = partKey(part);
  return state.requests.getOrInsertComputed(key, async () => {
    const result = await read();
    for (const object of result.items) state.budget?.add(object);
    state.reads.set(key, { ...part, found: result.items });
    return result;
  });
}

async function list(
  state: ReaderState,
  type: ResourceType,
  namespace: string | undefined,
  signal: AbortSignal,
): Promise<SourceList> {
  const { mirror, clock, freshness } = state;
  const kind = mirror.kind({ type, namespace, name: undefined }, state.notBefore);
  const currentAt = kind && mirror.currentAsOf(kind, namespace);
  const position = kind?.informer.position();
  if (kind !== undefined && position !== undefined && isFresh(currentAt, clock.tick(), freshness)) {
    notLaterThan(state, currentAt);
    return { items: contentOf(kind, namespace), resourceVersion: position };
  }
  const before = clock.tick();
  const listed = await listFrom(mirror.cluster, type, namespace, signal, state.budget);
  notLaterThan(state, before);
  return kind === undefined ? listed : check(kind, namespace, listed, before);
}

/** Returns a list of one object or none. */
async function get(
  state: ReaderState,
  type: ResourceType,
  key: Key,
  signal: AbortSignal,
): Promise<SourceList> {
  const { mirror, clock, freshness } = state;
  const kind = mirror.kind({ type, namespace: key.namespace, name: key.name });
  const currentAt = kind && mirror.currentAsOf(kind, key.namespace);
  if (kind !== undefined && isFresh(currentAt, clock.tick(), freshness)) {
    notLaterThan(state, currentAt);
    return single(objectOf(kind, key));
  }
  const before = clock.tick();
  const object = await getFrom(mirror.cluster, type, key, signal);
  notLaterThan(state, before);
  return single(object);
}

const single = (object: KubeObject | undefined): SourceList => ({
  items: object === undefined ? [] : [object],
  resourceVersion: '',
});

function notLaterThan(state: ReaderState, moment: Tick): void {
  if (moment < state.asOf) state.asOf = moment;
}

/** Repeats earlier reads and reports whether all results are unchanged. @throws KubeError */
export async function areUnchanged(
  reads: readonly Read[],
  reader: SourceReader,
  signal: AbortSignal,
): Promise<boolean> {
  const same = await inParallel(reads, PARALLEL, async ({ type, namespace, name, found }) => {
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
