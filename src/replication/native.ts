/**
 * The native engine, which reads objects through the Kubernetes API, stores them, and restores them through the API.
 * This file only wires its parts together, and those of the services that both engines share.
 */

import type { DRScenarioSpec } from '../api/v1alpha1/dr-scenario.ts';
import type { Clock, Instant } from '../domain/base/time.ts';
import { mayDelete, type Permit } from '../domain/executions/deletion/may-delete.ts';
import { InvalidRulesError } from '../domain/graph/user-rules/compile.ts';
import { ScenarioTooLargeError } from '../system/memory/size-limits.ts';
import type { Log } from '../system/runtime/log.ts';
import { inParallel } from '../system/runtime/parallel.ts';
import { createRateLimiter, parseBandwidth, type RateLimiter } from '../system/store/rate-limit.ts';
import { recently } from '../system/store/recent-reads.ts';
import { rateLimited, type Store } from '../system/store/store.ts';
import { capture } from './capture/capture.ts';
import { type CaptureCache, scenarioKey } from './capture/capture-cache.ts';
import { readBaselines, survey } from './capture/preview.ts';
import { urgentChangeSince } from './capture/urgent-changes.ts';
import { verify } from './capture/verify.ts';
import type { Engine } from './engine.ts';
import { nameOfKey } from './points/layout.ts';
import {
  createManifestCache,
  holdPoint,
  listPoints,
  storeProblem,
  surveyWithHolds,
  withHolds,
} from './points/list.ts';
import { findNewerPoints } from './points/newer-points.ts';
import { mayRemove, recordVerification, withConfirmation } from './points/ownership-marker.ts';
import {
  checkPoint,
  collectHalfWritten,
  HALF_WRITTEN_AGE,
  openTimed,
  publishedPoint,
  retainer,
  volumesBefore,
} from './points/points.ts';
import { flagForeignPoints, holdMatters, missingPoints, pruneSurveyed } from './points/prune.ts';
import { erasePoint } from './points/publish.ts';
import { wantedPoint } from './points/wanted-point.ts';
import type { ClusterLimits } from './restore/cluster-limits.ts';
import { dryRunPoint } from './restore/dry-run/dry-run.ts';
import { preflight } from './restore/preflight.ts';
import { restoreObjects } from './restore/restore.ts';
import { sessions } from './restore/sessions.ts';
import { endStandby, keepStandby } from './restore/standby/standby.ts';
import { transferFields } from './restore/transfer-fields.ts';
import type { ScenarioIdentity } from './scenario.ts';
import type { Mover, Points, Restorer, Services } from './services.ts';
import type { ViewDeps } from './source/view.ts';
import { pointsInUse, removeOrphanedSnapshots } from './volumes/clean/clean.ts';
import { maintainVolumes } from './volumes/methods/methods.ts';
import type { MoverDeps } from './volumes/mover/access.ts';
import { copiesInRegions, moverOperations } from './volumes/mover/service.ts';
import { createPvcPreparer } from './volumes/place/prepare-pvcs.ts';
import { createDriverKnowledge } from './volumes/snapshot/driver-knowledge.ts';
import { verifyRestoredPvcs } from './volumes/verify/restored-pvcs.ts';

export interface NativeEngineDeps extends ViewDeps {
  readonly store: Store;
  readonly log: Log;
  /**
   * The uid of the objective cluster, which identifies the owner of each point in a shared store. If it is unknown, a
   * recreated scenario never removes its earlier points.
   */
  readonly objective: string | undefined;
  /** Shared by all engines in this process, because they may use the same clusters. */
  readonly limits: ClusterLimits;
  readonly mover: MoverDeps;
}

export function nativeServices(given: NativeEngineDeps): Services {
  const { store, clock, log, limits, mirrors, memory, objective, mover } = given;
  const busy = new Set<string>();
  const removed = new Set<string>();
  const sweptAt = new Map<string, Instant>();
  const erase = async (permit: Permit<string>, signal: AbortSignal): Promise<void> => {
    await erasePoint(store, permit, signal);
    removed.add(permit.subject);
  };
  const creatorFor = ({ namespace, name, uid }: ScenarioIdentity) => ({
    owner: { namespace, name, uid, objective },
    store: store.location,
    succeeds: store.succeeds,
  });
  const cache: CaptureCache = new Map();
  const sessionOf = sessions(clock);
  const manifests = createManifestCache();
  const trials = createDriverKnowledge(clock);
  const { samples } = trials;
  const deps = { ...given, busy, cache, manifests, trials, samples };
  const open = (name: string, signal: AbortSignal, from = store) =>
    openTimed(from, name, clock, signal, retainer(memory, name));
  const engine: Engine = {
    capture: async (scenario, spec, regions, signal) => {
      const limited = { ...deps, store: rateLimited(store, rateLimiterOf(spec, clock)) };
      try {
        return await capture(limited, scenario, spec, regions, signal);
      } catch (error) {
        if (!(error instanceof ScenarioTooLargeError)) throw error;
        cache.delete(scenarioKey(scenario));
        mirrors?.of(regions.source).evict(scenarioKey(scenario));
        return { kind: 'incomplete', messages: [error.message] };
      }
    },
    urgentChange: (scenario, spec, source) => {
      const last = cache.get(scenarioKey(scenario));
      return last && mirrors && urgentChangeSince(last, mirrors.of(source), spec);
    },
    prune: async (scenario, request, signal) => {
      const owner = { ...scenario, objective };
      const listed = new Set(request.listed.map(({ name }) => name));
      const isNeeded = (name: string) => busy.has(name) || listed.has(name);
      const [key, now] = [scenarioKey(scenario), clock.now()];
      // Leftovers stay for an hour anyway, so they are not looked for after each successful capture.
      const isSwept =
        request.justVerified !== undefined && Math.abs(now - (sweptAt.get(key) ?? 0)) < HALF_WRITTEN_AGE / 4;
      const incomplete = isSwept
        ? { removed: [], problems: [] }
        : await collectHalfWritten(store, owner, isNeeded, now, signal);
      if (!isSwept && incomplete.problems.length === 0) sweptAt.set(key, now);
      if (incomplete.removed.length > 0)
        log.info(
          { points: incomplete.removed, store: store.location },
          'removed incomplete recovery points that were never published',
        );
      const last = cache.get(key);
      const keys =
        last?.point.manifest.name === request.justVerified
          ? last?.manifestKeys?.filter((one) => !removed.has(nameOfKey(one)))
          : undefined;
      const listing = await listPoints(deps, scenario, signal, keys);
      const found = await withHolds(listing, holdMatters(listing, owner, request, now), store, signal);
      const missing = await missingPoints(request.listed, found, scenario, store, signal);
      const remove = (permit: Permit<string>) => erase(permit, signal);
      const pruning = { listing: found, owner, request, log, now, remove, missing };
      const pruned = await pruneSurveyed(pruning, signal);
      return { ...pruned, problems: [...incomplete.problems, ...(pruned.problems ?? [])] };
    },
    remove: async (scenario, permit, signal) => {
      const isOurs = await mayRemove(store, permit.subject, { ...scenario, objective }, signal);
      if (isOurs) await erase(permit, signal);
      return isOurs;
    },
    collectGarbage: (scenario, region, listed, signal) => {
      const creator = creatorFor(scenario);
      return removeOrphanedSnapshots({ ...deps, creator, listed, removed }, region, signal);
    },
    preflight: (point, scenario, target, signal) =>
      preflight(point, scenario, sessionOf(point, limits.limited(target)).target, signal),
    restore: (point, keys, scenario, target, options, signal) => {
      const session = sessionOf(point, limits.limited(target));
      const creator = creatorFor(scenario);
      const data = session.claims(creator);
      const placing = { point, scenario, target: session.target.cluster, lists: session.lists, data };
      const { oldestData } = options;
      const earlier =
        oldestData === undefined
          ? undefined
          : (reading: AbortSignal) => volumesBefore(point.manifest, oldestData, deps, reading);
      const volumes = createPvcPreparer({
        ...options,
        ...placing,
        creator,
        mover,
        earlier,
        request: options.volumes,
      });
      return restoreObjects({ ...session, point, scenario, options, log, volumes }, keys, signal);
    },
    ...(mover.bucket && { regionalCopies: copiesInRegions(deps, creatorFor) }),
    reconcileStandby: async ({ spec, point: name, access, ...kept }, target, signal) => {
      const opened = { ...(await open(name, signal)), access };
      const point = wantedPoint(opened, spec.resources, spec.replication.transforms);
      return keepStandby({ ...kept, point, target: limits.limited(target), log }, signal);
    },
  };
  const points: Points = {
    baselines: (scenario, spec, regions, signal) =>
      readBaselines(deps, scenario, spec, regions, signal).catch((error: unknown) => {
        if (error instanceof ScenarioTooLargeError || error instanceof InvalidRulesError) return undefined;
        throw error;
      }),
    preview: (scenario, spec, regions, signal) => survey(deps, scenario, spec, regions, signal),
    verify: (point, spec, regions, signal) => verify(deps, point, spec, regions, signal),
    list: async (scenario, signal) => {
      const found = await surveyWithHolds(deps, scenario, signal);
      const listed = flagForeignPoints(found.points, { ...scenario, objective });
      return inParallel(listed, 16, async (point) =>
        point.isDataInStore ? withConfirmation(point, store, signal) : point,
      );
    },
    newerPoints: (scenario, query, signal) =>
      findNewerPoints({ ...scenario, objective }, query, deps, signal),
    recordVerification: async (name, verified, signal) => {
      const problem = await storeProblem(name, recordVerification(store, name, verified, signal), signal);
      if (problem !== undefined)
        log.warn({ problem }, 'cannot record the verification of a point in the store');
    },
    hold: (name, reason, signal) => holdPoint(store, name, reason, signal),
    manifest: async (name, signal) => (await publishedPoint(store, name, signal))?.manifest,
    check: (name, digest, signal) => checkPoint(store, name, digest, signal),
    open,
    forget: (scenario) => {
      cache.delete(scenarioKey(scenario));
      sweptAt.delete(scenarioKey(scenario));
      memory.forget(scenarioKey(scenario));
      samples.forget(scenarioKey(scenario));
    },
  };
  const restorer: Restorer = {
    dryRun: (point, scenario, target, before, budget, signal) =>
      dryRunPoint(point, scenario, limits.limited(target), before, budget, signal),
    transferFields: (point, target, signal) =>
      transferFields(point, sessionOf(point, limits.limited(target)).target, signal),
    verifyVolumes: (point, keys, cluster, signal) => {
      const target = limits.limited(cluster);
      const { lists } = sessionOf(point, target);
      return verifyRestoredPvcs(point.manifest, keys, { target, lists }, signal);
    },
    removeStandby: (scenario, target, signal) => endStandby(limits.limited(target), scenario, signal),
  };
  const moverService: Mover = {
    maintainVolumes: async (
      { scenario, point, listed, withData, access, asRestored, ...request },
      region,
      signal,
    ) => {
      const recent = recently(store, 'followUp');
      const published = await publishedPoint(recent, point, signal);
      if (published === undefined) return { restores: new Map(), warnings: [] };
      const { resources, replication } = request.spec;
      const creator = creatorFor(scenario);
      const context = {
        ...request,
        manifest: published.manifest,
        creator,
        region,
        mover,
        open: async (opening: AbortSignal) => {
          const stored = { ...(await open(point, opening, recent)), access };
          const wanted = wantedPoint(stored, resources, replication.transforms);
          return asRestored?.(wanted, opening) ?? wanted;
        },
        mayForget: async (listing: AbortSignal) => {
          const used = await pointsInUse({ ...deps, creator, listed, removed }, listing);
          const incomplete = used.incomplete.filter((name) => withData?.includes(name) ?? true);
          return mayDelete({ except: [...used.names] }, { kind: 'Unused', incomplete });
        },
      };
      return maintainVolumes(context, signal);
    },
    ...moverOperations(mover, creatorFor, mirrors),
  };
  return { engine, points, restorer, mover: moverService };
}

/** Creates a limiter for one capture. A scenario's captures are sequential, so it limits the scenario as a whole. */
function rateLimiterOf({ replication }: DRScenarioSpec, clock: Clock): RateLimiter | undefined {
  const rate = parseBandwidth(replication.schedule.maxBandwidth ?? '');
  return rate === undefined ? undefined : createRateLimiter(rate, clock);
}
