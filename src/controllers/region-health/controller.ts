/**
 * The RegionHealth reconciler. Every interval it checks a region, evaluates it, publishes the status and records Events
 * for changes. Each round cancels its own requests, so an unresponsive region delays only its own round.
 */

import type { KubeObject } from '../../api/object.ts';
import { type RegionHealthStatus, regionHealthKind } from '../../api/v1alpha1/region-health.ts';
import { between, millis, seconds, type Tick } from '../../domain/base/time.ts';
import type { RegionObservation } from '../../domain/executions/health/isolation.ts';
import { isAnsweredByFenced, tenancyOf } from '../../domain/executions/health/probe-history.ts';
import { REGION_REFRESH_INTERVAL } from '../../domain/executions/liveness/signs.ts';
import type { Metrics } from '../../reporting/metrics/metrics.ts';
import type { ClusterAccess, Clusters } from '../../system/kube/cluster.ts';
import { after, done, type Key, type Next, type Reconcile } from '../../system/kube/controller/reconciler.ts';
import type { Prober } from '../../system/probes/prober.ts';
import type { Deps, Watched } from '../deps.ts';
import { publishStatus } from '../resources.ts';
import type { Update } from './access-conditions.ts';
import { currentCache, type RegionCache, type Round } from './cache.ts';
import { collectVotes, type QuorumDecision } from './collect-votes.ts';
import { type NodeWatch, watchNodes } from './control-plane.ts';
import { decide } from './decide.ts';
import {
  checkRegion,
  type RegionCheckResults,
  readSubject,
  type Subject,
  type ValidSubject,
} from './gather.ts';
import type { ObserverLinks } from './observer-links.ts';
import { absentStatus, eventsBetween, invalidStatus, isSameRegionStatus, statusOf } from './status.ts';

export interface RegionHealthDeps
  extends Deps<'objective' | 'objectiveUid' | 'objectiveRegion' | 'accessPolicy'>,
    Deps<'clock' | 'log' | 'events' | 'lifetime'> {
  readonly clusters: Pick<Clusters, 'region'>;
  readonly probes: Prober;
  readonly observer: Pick<Metrics, 'region' | 'regionConditions' | 'zone' | 'forgetRegion'>;
  /** This observer's name in `status.observations`. */
  readonly observerName: string;
  /** Tells readers which Lease shows that this process runs. Absent when running as an observer. */
  readonly operator?: RegionHealthStatus['operator'];
  /** Undefined when running as an observer, which shares its view of every region and ignores `spec.quorum`. */
  readonly observerLinks: ObserverLinks | undefined;
  /** The `SelfFencing` condition by region. An observer has none. */
  readonly agents?: ReadonlyMap<string, Update>;
  /** An observer knows no scenarios. */
  readonly watched: Pick<Watched, 'scenarios'>;
}

/** In-memory state by RegionHealth name. */
interface RegionStates {
  readonly caches: Map<string, RegionCache>;
  readonly rounds: Map<string, Round>;
  readonly watches: Map<string, NodeWatch>;
  /** The latest result for every region, used to distinguish a region outage from an isolated observer. */
  readonly contactChecks: Map<string, RegionObservation>;
}

/** Retry delay while the client for a newly created region is not available yet. */
const CLIENT_RETRY_DELAY = seconds(1);
/** The minimum pause between two rounds for one region. */
const MIN_PAUSE = millis(100);

export function regionHealthReconciler(deps: RegionHealthDeps): Reconcile {
  const states: RegionStates = {
    caches: new Map(),
    rounds: new Map(),
    watches: new Map(),
    contactChecks: new Map(),
  };
  return async (key, signal) => {
    const subject = await readSubject(key, deps.objective, signal);
    if (subject.kind !== 'valid') {
      forget(key.name, states);
      await deps.observerLinks?.close(key.name);
      return handleUnchecked(key, subject, deps, signal);
    }
    const access = deps.clusters.region(key.name);
    // The object exists, so the informer that creates the region clients will see it shortly.
    if (access.kind === 'unavailable' && access.reason === 'RegionNotFound') return after(CLIENT_RETRY_DELAY);
    // The controller's own status updates also trigger a reconcile, but must not cause an early check.
    const round = states.rounds.get(key.name);
    const isSame = round?.generation === subject.generation && round.access === identityOf(access);
    const left = isSame ? round.pause - between(round.checkedAt, deps.clock.tick()) : 0;
    return left > 0 ? after(millis(left)) : observe(subject, access, states, deps, signal);
  };
}

function forget(name: string, { caches, rounds, watches, contactChecks }: RegionStates): void {
  watches.get(name)?.stop();
  for (const map of [caches, rounds, watches, contactChecks]) map.delete(name);
}

async function handleUnchecked(
  { name }: Key,
  subject: Exclude<Subject, ValidSubject>,
  deps: RegionHealthDeps,
  signal: AbortSignal,
): Promise<Next> {
  deps.observer.forgetRegion(name);
  if (subject.kind === 'gone') return done;
  const { object, status: before, generation, message } = subject;
  const uncheckedStatus = subject.kind === 'absent' ? absentStatus : invalidStatus;
  const status = uncheckedStatus(before, generation, message, deps.clock.now());
  if (isSameRegionStatus(before, status)) return done;
  await publishStatus(deps.objective, regionHealthKind, object, status, signal);
  for (const { type, reason, message: text } of eventsBetween(before, status))
    deps.events.record(object, type, reason, text);
  return done;
}

/** Returns a value that changes whenever the client, or the reason it is unavailable, changes. */
function identityOf(access: ClusterAccess): unknown {
  return access.kind === 'available' ? access.cluster : access.message;
}

async function observe(
  subject: ValidSubject,
  access: ClusterAccess,
  states: RegionStates,
  deps: RegionHealthDeps,
  signal: AbortSignal,
): Promise<Next> {
  const { clock, observerName } = deps;
  const { name } = subject.object.metadata;
  const cache = currentCache(states.caches.get(name), subject, observerName);
  const watch = watchOf(name, access, states.watches, deps.lifetime);
  const { spec, rules } = subject;
  const polledAt = clock.tick();
  const [results, readings] = await Promise.all([
    checkRegion(subject, access, watch, deps, signal),
    deps.observerLinks?.read(name, spec.quorum?.observers ?? [], rules.controlPlaneTimeout, signal),
  ]);
  const tenancy = tenancyOf(name, deps.watched.scenarios());
  const fencedProbes = subject.probes.flatMap((probe) =>
    isAnsweredByFenced(probe.scenario, tenancy) ? [probe.name] : [],
  );
  const observed = { ...results, fencedProbes, hasActiveScenario: tenancy.active.length > 0 };
  const own = decide(subject, observed, cache, states.contactChecks.values(), observerName);
  const votes = { cluster: deps.objectiveUid, readings, polledAt, now: clock.tick() };
  const decision = collectVotes(subject, own, votes);
  states.caches.set(name, decision.cache);
  if (decision.contactCheck === undefined) states.contactChecks.delete(name);
  else states.contactChecks.set(name, decision.contactCheck);
  const round: Round = {
    checkedAt: results.at,
    pause: decision.next,
    generation: subject.generation,
    access: identityOf(access),
    publishedAt: states.rounds.get(name)?.publishedAt,
  };
  // Record the round before publishing, so that a retry after a failed write does not check again early.
  states.rounds.set(name, round);
  const publishedAt = await publish(subject, results, decision, round.publishedAt, deps, signal);
  states.rounds.set(name, { ...round, publishedAt });
  return after(millis(Math.max(MIN_PAUSE, round.pause - between(results.at, clock.tick()))));
}

function watchOf(
  name: string,
  access: ClusterAccess,
  watches: Map<string, NodeWatch>,
  lifetime: AbortSignal,
): NodeWatch | undefined {
  const existing = watches.get(name);
  if (access.kind === 'available' && existing?.cluster === access.cluster) return existing;
  existing?.stop();
  watches.delete(name);
  if (access.kind === 'unavailable') return undefined;
  const watch = watchNodes(access.cluster, lifetime);
  watches.set(name, watch);
  return watch;
}

/** @returns when the status was last published */
async function publish(
  subject: ValidSubject,
  results: RegionCheckResults,
  decision: QuorumDecision,
  publishedAt: Tick | undefined,
  deps: RegionHealthDeps,
  signal: AbortSignal,
): Promise<Tick | undefined> {
  const { clock, objective, accessPolicy, operator } = deps;
  const { object, status: before } = subject;
  const agent = deps.agents?.get(object.metadata.name);
  const surroundings = { accessPolicy, operator, agent, objectiveRegion: await deps.objectiveRegion(signal) };
  const status = statusOf(subject, results, decision, surroundings, clock.now());
  const recent = publishedAt !== undefined && between(publishedAt, clock.tick()) < REGION_REFRESH_INTERVAL;
  if (recent && isSameRegionStatus(before, status)) return publishedAt;
  // Behind the writes of many failovers, the next check would be late, and the outage would count only from then.
  await publishStatus(objective, regionHealthKind, object, status, signal, { isUrgent: true });
  report(object, before, status, deps);
  return clock.tick();
}

function report(
  object: KubeObject,
  before: RegionHealthStatus,
  status: RegionHealthStatus,
  { observer, events, log }: RegionHealthDeps,
): void {
  const { name } = object.metadata;
  const zones = status.zones ?? [];
  if (before.zones?.some((zone) => !zones.some((current) => current.name === zone.name)))
    observer.forgetRegion(name);
  observer.region(name, status.verdict ?? 'Unknown');
  // An installation without a bucket has no agent to repair, so it must not raise that alert.
  observer.regionConditions(name, status.conditions?.filter(({ reason }) => reason !== 'NoBucket') ?? []);
  for (const zone of zones) observer.zone(name, zone.name, zone.state);
  for (const { type, reason, message } of eventsBetween(before, status)) {
    events.record(object, type, reason, message);
    log[type === 'Normal' ? 'info' : 'warn']({ region: name, reason }, message);
  }
}
