/**
 * A watch-based mirror of one source cluster, shared by all scenarios that replicate from it. It has one watch per
 * kind, covering every protected namespace. The watches follow what each scenario's last capture read, so new kinds
 * are added and unused ones dropped. A scenario's first capture reads from the API. Its watches start in the next
 * round, together with those of any other new scenarios. After a restart, the reads are announced in advance instead.
 */

import { textAt } from '../../api/fields.ts';
import {
  between,
  type Clock,
  instant,
  type Millis,
  minutes,
  seconds,
  type Tick,
  tick,
} from '../../domain/base/time.ts';
import type { UnusedPeriod } from '../../domain/data/mover/unused-volume.ts';
import { podsUsingPvc } from '../../domain/data/volumes/pvc-users.ts';
import { kindName } from '../../domain/objects/kinds.ts';
import type { Cluster, ResourceType } from '../../system/kube/cluster.ts';
import type { Key } from '../../system/kube/controller/reconciler.ts';
import { KubeError } from '../../system/kube/errors.ts';
import type { Size } from '../../system/memory/object-size.ts';
import type { Log } from '../../system/runtime/log.ts';
import {
  caughtUpAt,
  checkHistory,
  contentOf,
  covers,
  coversAll,
  currentAsOf,
  type Mark,
  type MirroredKind,
  PvcUse,
  type ReadScope,
  startKind,
  withMark,
} from './mirror-kind.ts';
import { checkStarted, discoverKinds, type Kinds } from './reader.ts';

/**
 * The interval between marks. Bookmarks arrive every minute with versions up to five seconds old, so the cache of a
 * quiet kind is known to be at most 75 s old.
 */
export const MARK_INTERVAL: Millis = seconds(10);
/**
 * From this number of scenarios, watches are renewed as often as marks are taken, which yields a bookmark each time.
 * Otherwise all scenarios would date their points by the same bookmark, and become due together once a minute.
 */
const MANY_SCENARIOS = 50;
/** With that many scenarios, captures also share the API discovery, which can be megabytes, for this long. */
const MAX_DISCOVERY_AGE: Millis = seconds(5);
/** A denied watch counts only after this long, which includes a retry, because a starting server denies everything. */
const DENIAL_GRACE_PERIOD: Millis = seconds(20);
/** A kind that cannot be watched is listed on every capture. The watch is retried after this interval. */
const WATCH_RETRY_INTERVAL: Millis = minutes(1);

/** How long rounds stay short after reads were announced. A new watch is usable only after the next mark. */
const WARM_UP: Millis = seconds(15);

export interface MirrorDeps {
  readonly clock: Clock;
  readonly log: Log;
  /** The size limit for one kind in one namespace. */
  readonly limit: Size;
}

/** The parts that one scenario reads, and when that registration expires. */
interface Lease {
  readonly until: Tick;
  readonly parts: ReadonlyMap<string, ReadScope>;
}

interface ServedKinds {
  readonly kinds: Kinds;
  readonly asOf: Tick;
}

export type Mirror = ReturnType<typeof createMirror>;

interface State extends MirrorDeps {
  readonly cluster: Cluster;
  readonly kinds: Map<string, MirroredKind>;
  /** Replacement watches, with wider coverage or another timeout, that are still syncing. */
  readonly next: Map<string, MirroredKind>;
  readonly leases: Map<string, Lease>;
  readonly expected: Map<string, (kinds: Kinds) => Lease>;
  warmUntil?: Tick;
  /** Kinds whose watch has been denied in every round since the given time. */
  readonly deniedSince: Map<string, Tick>;
  /** Kinds that cannot be watched. */
  readonly refused: Map<string, Refused>;
  marks: readonly Mark[];
  served?: ServedKinds;
}

interface Refused {
  /** When the watch was last attempted. */
  readonly at: Tick;
  /** False if the kind is no longer served, in which case there is nothing to watch or report. */
  readonly isServed: boolean;
}

export function createMirror(cluster: Cluster, deps: MirrorDeps) {
  const state: State = {
    ...deps,
    cluster,
    kinds: new Map(),
    next: new Map(),
    leases: new Map(),
    expected: new Map(),
    deniedSince: new Map(),
    refused: new Map(),
    marks: [],
  };
  return {
    cluster,
    /** Returns the kinds that the source served at most `maxAge` ago. @throws KubeError */
    servedKinds: (maxAge: Millis, signal: AbortSignal): Promise<ServedKinds> =>
      servedKinds(state, maxAge, signal),
    /** Returns the mirrored kind if it covers this part, or knows that its namespace had no such object at `notBefore` or later. */
    kind: (part: ReadScope, notBefore?: Tick): MirroredKind | undefined => kindFor(state, part, notBefore),
    /** See {@link currentAsOf}. */
    currentAsOf: (kind: MirroredKind, namespace: string | undefined): Tick | undefined =>
      currentAsOf(kind, state.marks, namespace),
    /** Returns the latest period in which no Pod used the PVC, if the watch of Pods shows one. */
    unusedPeriod: (pvc: Key): UnusedPeriod | undefined => unusedPeriod(state, pvc),
    /** Ends that period. A mover writes to the volume through another PVC, which the watch does not show. */
    noteUse: (pvc: Key): void => {
      for (const watches of [state.kinds, state.next]) watches.get('Pod')?.pvcUse?.note(pvc);
    },
    /** Registers the parts that a scenario reads. The lease expires after `hold` unless it is renewed. */
    lease: (scenario: string, parts: ReadonlyMap<string, ReadScope>, hold: Millis): void => {
      const until = tick(deps.clock.tick() + hold);
      state.leases.set(scenario, { until, parts });
    },
    /** Announces the parts that a scenario's first capture will read. They are leased once the kinds are known. */
    expect: (scenario: string, partsOf: (kinds: Kinds) => Lease['parts'], hold: Millis): void => {
      const until = tick(deps.clock.tick() + hold);
      if (!state.leases.has(scenario))
        state.expected.set(scenario, (kinds) => ({ until, parts: partsOf(kinds) }));
    },
    isWarmingUp: (): boolean => state.warmUntil !== undefined && deps.clock.tick() < state.warmUntil,
    /** Ends a scenario's lease and frees its cached objects. The watches that others need restart in the next round. */
    evict: (scenario: string): void => evict(state, scenario),
    /** Returns the kinds that cannot be watched, which every capture must list. */
    unwatched: (): readonly string[] =>
      [...state.refused].flatMap(([id, { isServed }]) => (isServed ? [id] : [])).toSorted(),
    /** Runs one maintenance round: takes a mark, then starts and stops watches. @throws the signal's reason */
    maintain: (signal: AbortSignal): Promise<void> => maintain(state, signal),
    /** Whether any scenario reads from it. */
    isWanted: (): boolean => state.leases.size > 0,
    stop: (): void => stopKinds(state, () => true),
  };
}

const idOf = ({ group, kind }: ResourceType): string => kindName(group, kind);

function kindFor(state: State, part: ReadScope, notBefore: Tick | undefined): MirroredKind | undefined {
  promoteSynced(state);
  const { type, namespace } = part;
  const kind = state.kinds.get(idOf(type));
  const isSame = kind?.type.version === type.version && kind.type.resource === type.resource;
  if (!isSame || kind.oversized() !== undefined) return undefined;
  if (covers(kind.coverage, part)) return kind;
  if (notBefore === undefined || namespace === undefined || kind.mayHaveSkipped(namespace)) return undefined;
  const emptyAt = currentAsOf(kind, state.marks, namespace);
  return emptyAt !== undefined && emptyAt >= notBefore ? kind : undefined;
}

function unusedPeriod({ kinds, marks, clock }: State, pvc: Key): UnusedPeriod | undefined {
  const { namespace = '', name } = pvc;
  const pods = kinds.get('Pod');
  const position = pods?.informer.position();
  if (pods?.comparable !== true || position === undefined || !pods.coverage.namespaces.has(namespace))
    return undefined;
  const [from, until] = [pods.pvcUse?.quietSince(pvc), caughtUpAt(marks, position)];
  if (from === undefined || until === undefined || podsUsingPvc(name, contentOf(pods, namespace)).length > 0)
    return undefined;
  const offset = clock.now() - clock.tick();
  return { from: instant(Math.ceil(from + offset)), until: instant(Math.floor(until + offset)) };
}

async function servedKinds(state: State, maxAge: Millis, signal: AbortSignal): Promise<ServedKinds> {
  const { cluster, clock, leases, served } = state;
  const asOf = clock.tick();
  await checkStarted(cluster, signal);
  const isRecent = served !== undefined && between(served.asOf, asOf) < Math.min(maxAge, MAX_DISCOVERY_AGE);
  if (isRecent && leases.size >= MANY_SCENARIOS) return served;
  const discovered = { kinds: await discoverKinds(cluster, signal), asOf };
  state.served = discovered;
  return discovered;
}

async function maintain(state: State, signal: AbortSignal): Promise<void> {
  const now = state.clock.tick();
  leaseExpected(state);
  for (const [scenario, { until }] of state.leases) if (until < now) state.leases.delete(scenario);
  await takeMark(state, signal);
  promoteSynced(state);
  dropOversized(state);
  startAndStop(state);
}

function leaseExpected(state: State): void {
  const { expected, leases, served, clock } = state;
  if (served === undefined) return;
  for (const [scenario, leaseOf] of expected) {
    if (leases.has(scenario)) continue;
    leases.set(scenario, leaseOf(served.kinds));
    state.warmUntil = tick(clock.tick() + WARM_UP);
  }
  expected.clear();
}

function evict(state: State, scenario: string): void {
  const { leases, expected } = state;
  expected.delete(scenario);
  if (!leases.delete(scenario)) return;
  const wanted = wantedOf(leases);
  stopKinds(state, (id, kind) => !coversAll(wanted.get(id)?.coverage ?? emptyCoverage(), kind.coverage));
}

/** Evicts the scenarios that read an oversized kind. Their next capture reads the API, and reports the size. */
function dropOversized(state: State): void {
  const { kinds, next, leases, cluster, log } = state;
  for (const running of [kinds, next]) {
    for (const [id, kind] of running) {
      const namespace = kind.oversized();
      if (namespace === undefined) continue;
      running.delete(id);
      log.warn(
        { cluster: cluster.name, kind: id, namespace },
        'a kind exceeds the size limit of a scenario, so it is no longer watched in this namespace',
      );
      const isOversized = (part: ReadScope) => idOf(part.type) === id && (part.namespace ?? '') === namespace;
      for (const [scenario, { parts }] of leases)
        if ([...parts.values()].some(isOversized)) evict(state, scenario);
    }
  }
}

/** Reads the source's current version. On failure the cache simply ages, which readers detect. */
async function takeMark(state: State, signal: AbortSignal): Promise<void> {
  const at = state.clock.tick();
  const watched = [...state.kinds.values(), ...state.next.values()];
  const positions = watched.map((kind) => [kind, kind.informer.position()] as const);
  const version = await versionOf(state.cluster, signal);
  if (version === undefined) return;
  const mark = { at, version };
  const marks = withMark(state.marks, mark);
  if (marks === undefined) {
    const fields = { cluster: state.cluster.name };
    state.log.warn(
      fields,
      "the source's resource version decreased (was its etcd restored?): rebuilding the cache",
    );
    stopKinds(state, () => true);
  }
  state.marks = marks ?? [mark];
  for (const [kind, position] of positions) checkHistory(kind, position, mark);
}

/** A list without a resourceVersion is consistent even if served from a cache, so the smallest list is enough. */
async function versionOf(cluster: Cluster, signal: AbortSignal): Promise<string | undefined> {
  try {
    const list: unknown = JSON.parse(await cluster.raw('/api/v1/namespaces?limit=1', signal));
    return textAt(list, 'metadata', 'resourceVersion');
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof KubeError || error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/**
 * Promotes replacement watches once they have synced. They answer no read until the next mark. With many scenarios, the
 * lists of all captures in between cost more than keeping both caches that long.
 */
function promoteSynced({ kinds, next, leases }: State): void {
  for (const [id, kind] of next) {
    if (kind.informer.position() === undefined) continue;
    const isLessUsable = kind.comparable === undefined && kinds.get(id)?.comparable === true;
    if (isLessUsable && leases.size >= MANY_SCENARIOS) continue;
    kinds.get(id)?.stop();
    kinds.set(id, kind);
    next.delete(id);
  }
}

function startAndStop(state: State): void {
  const { kinds, next, refused, marks, cluster, clock } = state;
  const wanted = wantedOf(state.leases);
  for (const id of refused.keys()) if (!wanted.has(id) || hasRecovered(state, id)) refused.delete(id);
  stopKinds(state, (id, kind) => {
    const isRefused = isPersistentlyDenied(state, id, kind);
    if (isRefused) refuse(state, id, kind);
    return isRefused || !wanted.has(id);
  });
  const mark = marks.at(-1);
  if (mark === undefined) return;
  for (const [id, { type, coverage }] of wanted) {
    if (!type.verbs.includes('watch')) continue;
    // The data of an unused PVC is dated by the last bookmark of Pods.
    const watchTimeout = id === 'Pod' || state.leases.size >= MANY_SCENARIOS ? MARK_INTERVAL : undefined;
    const newest = next.get(id) ?? kinds.get(id);
    // A view is as old as its oldest kind, so one watch with a long timeout would defeat all the short ones.
    const isAsWanted = newest?.type.version === type.version && newest.watchTimeout === watchTimeout;
    if (isAsWanted && (isTooSoonToWiden(state, newest) || coversAll(newest.coverage, coverage))) continue;
    const last = refused.get(id);
    if (last !== undefined && between(last.at, clock.tick()) < WATCH_RETRY_INTERVAL) continue;
    if (last !== undefined) refused.set(id, { ...last, at: clock.tick() });
    next.get(id)?.stop();
    const pvcUse = id === 'Pod' ? new PvcUse(clock) : undefined;
    next.set(id, startKind(cluster, type, coverage, mark, { limit: state.limit, watchTimeout, pvcUse }));
  }
}

/** A wider watch lists the whole kind again. While many scenarios are being added, they share that once a minute. */
function isTooSoonToWiden(
  { leases, clock, warmUntil = tick(0) }: State,
  { startedAfter }: MirroredKind,
): boolean {
  const now = clock.tick();
  return leases.size >= MANY_SCENARIOS && now >= warmUntil && between(startedAfter.at, now) < minutes(1);
}

/** Whether the watch is forbidden or unsupported, as opposed to failing temporarily. */
const isRefusal = (error: KubeError | undefined): boolean =>
  error?.code === 'Forbidden' || error?.code === 'NotFound' || error?.status === 405;

function isPersistentlyDenied(
  { deniedSince, clock }: State,
  id: string,
  { informer }: MirroredKind,
): boolean {
  if (!isRefusal(informer.lastError())) {
    deniedSince.delete(id);
    return false;
  }
  const since = deniedSince.getOrInsertComputed(id, () => clock.tick());
  return between(since, clock.tick()) >= DENIAL_GRACE_PERIOD;
}

/** Whether a denied watch works again. A successful list is not enough, because list alone may be allowed. */
function hasRecovered({ kinds, refused, clock }: State, id: string): boolean {
  const kind = kinds.get(id);
  if (kind === undefined || isRefusal(kind.informer.lastError())) return false;
  return between(refused.get(id)?.at ?? clock.tick(), clock.tick()) >= DENIAL_GRACE_PERIOD;
}

function refuse(state: State, id: string, { informer }: MirroredKind): void {
  const { deniedSince, refused, cluster, clock, log } = state;
  const isReported = refused.get(id)?.isServed === true;
  const isServed = informer.lastError()?.code !== 'NotFound';
  deniedSince.delete(id);
  refused.set(id, { at: clock.tick(), isServed });
  if (isReported || !isServed) return;
  log.warn(
    { cluster: cluster.name, kind: id, error: informer.lastError()?.message },
    'a kind cannot be watched, so every capture lists it: grant the operator permission to list and watch it cluster-wide',
  );
}

/** Returns the combined coverage that all scenarios need, by kind. */
function wantedOf(leases: ReadonlyMap<string, Lease>) {
  const wanted = new Map<
    string,
    { readonly type: ResourceType; readonly coverage: ReturnType<typeof emptyCoverage> }
  >();
  for (const { parts } of leases.values()) {
    for (const { type, namespace, name } of parts.values()) {
      const known = wanted.getOrInsertComputed(idOf(type), () => ({ type, coverage: emptyCoverage() }));
      if (namespace !== undefined) known.coverage.namespaces.add(namespace);
      else if (name !== undefined) known.coverage.names.add(name);
      else known.coverage.everything = true;
    }
  }
  return wanted;
}

const emptyCoverage = () => ({ namespaces: new Set<string>(), names: new Set<string>(), everything: false });

function stopKinds({ kinds, next }: State, isUnwanted: (id: string, kind: MirroredKind) => boolean): void {
  for (const running of [kinds, next])
    for (const [id, kind] of running) {
      if (!isUnwanted(id, kind)) continue;
      kind.stop();
      running.delete(id);
    }
}
