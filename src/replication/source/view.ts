/**
 * A view is one read of the source for a scenario, through the mirror if there is one and otherwise through the API.
 * It reports the age of the data, and registers the reads with the mirror so that they are cached next time.
 */
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import {
  between,
  type Clock,
  type Instant,
  instant,
  type Millis,
  millis,
  minutes,
  rpoOf,
  tick,
} from '../../domain/base/time.ts';
import { denialOf, toUse } from '../../domain/records/access/grant.ts';
import { isSystemBinding } from '../../domain/records/access/requests.ts';
import type { Cluster, ResourceType } from '../../system/kube/cluster.ts';
import { enforce, grantOf } from '../../system/kube/confined-cluster.ts';
import type { Memory } from '../../system/memory/size-limits.ts';
import type { ReadScope } from './mirror-kind.ts';
import { kindsFingerprint, mirrorReader, partKey, type Read } from './mirror-reader.ts';
import type { Mirrors } from './mirrors.ts';
import { directReader, type Kinds, type SourceReader } from './reader.ts';
import { namespaceReads } from './source.ts';

export interface ViewDeps {
  readonly clock: Clock;
  /** Shared by all engines. Undefined for one-off reads, which go to the API and start no watches. */
  readonly mirrors: Mirrors | undefined;
  readonly memory: Memory;
}

export interface ViewRequest {
  /** The scenario's namespace. */
  readonly namespace: string;
  readonly name: string;
  readonly spec: DRScenarioSpec;
  readonly source: Cluster;
  /** Bypasses the cache, because the objects must match snapshots that were just taken, or a fenced region. */
  readonly bypassCache?: boolean;
  /** See Regions.notBefore. */
  readonly notBefore?: Instant | undefined;
  /** The objects are not retained, so they do not count towards the sum over all scenarios afterwards. */
  readonly isPreview?: boolean;
}

export interface View {
  readonly reader: SourceReader;
  /** The view contains every object that existed at this time and has not been deleted since. */
  asOf(): Instant;
  /** Returns the reads, for comparison next time; none if there is no mirror. */
  reads(): readonly Read[];
  /** The kinds that had to be listed because they cannot be watched. */
  readonly unwatched: readonly string[];
  /** Call after the last read, so that the mirror starts watching what was read. */
  done(): void;
}

/** Returns a fingerprint of the view. If it changes, different kinds must be read or different warnings reported. */
export const viewFingerprint = ({ reader: { kinds, grant }, unwatched }: View): string =>
  JSON.stringify([kindsFingerprint(kinds), unwatched, grant?.rules]);

/** @throws KubeError */
export async function viewOf(deps: ViewDeps, request: ViewRequest, signal: AbortSignal): Promise<View> {
  const { clock, mirrors } = deps;
  const { source, spec } = request;
  // Take the time before the first read, so that no object that existed at this time can be missed.
  const startedAt = clock.now();
  const scenario = `${request.namespace}/${request.name}`;
  const budget = deps.memory.budget(request.isPreview === true ? undefined : scenario);
  if (mirrors === undefined)
    return {
      reader: await directReader(source, signal, budget),
      asOf: () => startedAt,
      reads: () => [],
      unwatched: [],
      done: () => undefined,
    };
  const mirror = mirrors.of(source);
  const rpo = rpoOf(spec);
  const startTick = clock.tick();
  const notBefore =
    request.notBefore === undefined ? undefined : tick(startTick - startedAt + request.notBefore);
  const maxAge = Math.min(
    maxCacheAge(rpo),
    notBefore === undefined ? Infinity : between(notBefore, startTick),
  );
  const freshness = millis(request.bypassCache === true ? 0 : Math.max(0, maxAge));
  const reader = await mirrorReader(mirror, { freshness, notBefore, clock, budget }, signal);
  return {
    reader: confinedReader(reader, source),
    asOf: () => instant(Math.floor(startedAt - between(reader.asOf(), startTick))),
    reads: () => reader.reads(),
    unwatched: mirror.unwatched(),
    done: () => {
      const parts = reader.reads().map(({ type, namespace, name }) => ({ type, namespace, name }));
      mirror.lease(scenario, byKey(parts), leaseDuration(rpo));
      mirrors.keep(source);
    },
  };
}

const byKey = (parts: readonly ReadScope[]): ReadonlyMap<string, ReadScope> =>
  new Map(parts.map((part) => [partKey(part), part]));

/** Lets the mirror list each kind once for all scenarios that are about to read the source. */
export function expectView(
  { mirrors }: Pick<ViewDeps, 'mirrors'>,
  { namespace, name, spec, source }: ViewRequest,
  wanted: (kinds: Kinds) => (type: ResourceType) => boolean,
): void {
  const allowed = spec.resources.namespaces.filter(
    (selected) => denialOf(grantOf(source), toUse(selected, 'namespaces')) === undefined,
  );
  mirrors
    ?.of(source)
    .expect(
      `${namespace}/${name}`,
      (kinds) => byKey(namespaceReads(kinds, allowed, wanted(kinds))),
      leaseDuration(millis(0)),
    );
}

/** A mirror holds the objects of all scenarios, so the check of the scenario's client is repeated here. */
function confinedReader(reader: SourceReader, source: Cluster): SourceReader {
  const grant = grantOf(source);
  if (grant === undefined) return reader;
  const check = ({ namespaced }: ResourceType, namespace = '*'): void =>
    enforce(namespaced ? denialOf(grant, toUse(namespace, 'namespaces')) : undefined, source);
  return {
    kinds: reader.kinds,
    grant,
    list: async (type, namespace, signal) => {
      if (!isSystemBinding(type, namespace)) check(type, namespace);
      return reader.list(type, namespace, signal);
    },
    get: async (type, key, signal) => {
      check(type, key.namespace);
      return reader.get(type, key, signal);
    },
  };
}

/**
 * Cached data may be up to half the RPO old, which leaves enough time for the next capture. With an RPO of 150 s or
 * more, bookmarks alone keep it that fresh. Below that, or without bookmarks, quiet kinds are listed again.
 */
const maxCacheAge = (rpo: Millis): Millis => millis(rpo / 2);

/** A scenario that has not read for this long is deleted or suspended, so its watches stop. */
const leaseDuration = (rpo: Millis): Millis => millis(Math.max(minutes(10), 3 * rpo));
