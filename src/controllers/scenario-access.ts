/**
 * The only way from a scenario's code to a region or a store. Each client, store and service is handed out for one
 * scenario, and cannot exceed its access rules.
 */

import { isDeepStrictEqual } from 'node:util';
import { at } from '../api/fields.ts';
import type { KubeObject } from '../api/object.ts';
import { scenarioLabel } from '../api/ownership.ts';
import type { DRScenarioSpec } from '../api/v1alpha1/dr-scenario.ts';
import type { StoreSpec } from '../api/v1alpha1/dr-scenario-store.ts';
import { managementCluster } from '../api/v1alpha1/region-health.ts';
import { memoize } from '../domain/base/memoize.ts';
import { describeStore, inStoreOf, isSameStore } from '../domain/data/points/point-data.ts';
import { drTestIdentity } from '../domain/data/transforms/test-namespaces.ts';
import {
  type AccessPolicy,
  deployersOnly,
  type Grant,
  grantIn,
  isAdministrator,
  isAdmitted,
  isTenant,
  type RegionAccess,
  writtenRules,
} from '../domain/records/access/grant.ts';
import { isInstallationStore, storeProblem } from '../domain/records/access/stores.ts';
import type { Engine } from '../replication/engine.ts';
import { createEngines, type Engines, type EnginesDeps } from '../replication/engines.ts';
import { nativeServices } from '../replication/native.ts';
import { nameStem } from '../replication/points/layout.ts';
import type { Mover, Points, Restorer, Services } from '../replication/services.ts';
import type {
  Cluster,
  ClusterAccess,
  Clusters,
  Principal,
  ScenarioClusters,
} from '../system/kube/cluster.ts';
import { confinedCluster } from '../system/kube/confined-cluster.ts';
import { regionNotFound } from '../system/kube/regions/region-access.ts';
import { refusingStore, type Store, StoreError } from '../system/store/store.ts';

export interface ScenarioAccess {
  readonly clusters: ScenarioClusters;
  readonly engine: (spec: DRScenarioSpec, principal: Principal) => Engine;
  readonly points: (spec: DRScenarioSpec, principal: Principal) => Points;
  readonly restorer: (spec: DRScenarioSpec, principal: Principal) => Restorer;
  readonly mover: (spec: DRScenarioSpec, principal: Principal) => Mover;
  readonly store: (spec: DRScenarioSpec, principal: Principal) => Store;
  readonly storeAt: (place: StoreSpec, principal: Principal) => Store;
}

export interface ScenarioAccessDeps extends Omit<EnginesDeps, 'clusters'> {
  readonly clusters: Clusters;
  /** The RegionHealths. */
  readonly regions: () => readonly KubeObject[];
  readonly policy: AccessPolicy;
  /** The installation's own directory. */
  readonly storeDir?: string | undefined;
}

/** By region. A region that is open to the scenario has no grant. */
type Grants = ReadonlyMap<string, Grant | undefined>;

interface Session {
  readonly grants: Map<string, Grant | undefined>;
  /** By shared client. A restore keeps its caches for as long as it gets the same client. */
  readonly clients: WeakMap<Cluster, Cluster>;
}

export function createScenarioAccess(
  deps: ScenarioAccessDeps,
): ScenarioAccess & { readonly engines: Omit<Engines, 'of'> } {
  const { stores, policy } = deps;
  const sessionOf = sessions(deps);
  const clusters: ScenarioClusters = {
    objective: deps.clusters.objective,
    region: (name, principal) => regionAccess(name, deps, sessionOf(principal), principal),
  };
  const engines = createEngines({ ...deps, clusters });
  const refused = (place: StoreSpec, principal: Principal, moverSecret?: string): Store | undefined => {
    const refuse = (problem: string): Store =>
      refusingStore(describeStore(place), new StoreError('StoreUnauthorized', problem));
    const requester = { namespace: principal.namespace, policy };
    const grants = [...sessionOf(principal).grants.values()];
    if (!isAdmitted(requester, grants))
      return refuse(
        `no region allows scenarios in ${principal.namespace}, so they may not use a store. See the scenario's Accepted condition`,
      );
    // Its earlier points are there if the installation has since been given a bucket.
    if (place.filesystem !== undefined && place.filesystem.path === deps.storeDir) return undefined;
    if (isAdministrator(requester) && grants.every((grant) => grant === undefined)) return undefined;
    const problem = storeProblem(place, { ...requester, isTenant: grants.some(isTenant) }, moverSecret);
    return problem === undefined ? undefined : refuse(problem);
  };
  // Plans and placements record the installation's store with the settings that it had then, such as its Secret.
  const usable = (recorded: StoreSpec, principal: Principal): StoreSpec => {
    const { store: own } = policy;
    const isOwn = own !== undefined && isSameStore(recorded, own);
    return isOwn && refused(recorded, principal) !== undefined ? own : recorded;
  };
  const storeAt: ScenarioAccess['storeAt'] = (recorded, principal) => {
    const place = usable(recorded, principal);
    return refused(stores.locate(place), principal) ?? stores.at(place);
  };
  const services = (recorded: DRScenarioSpec, principal: Principal): Services => {
    const spec = inStoreOf(recorded, usable(recorded.replication.store, principal));
    const store = refused(stores.place(spec), principal, spec.replication.volumes.mover?.credentialsSecret);
    if (store !== undefined) {
      const mover = { ...deps.moverServices, store, bucket: undefined, clock: deps.clock, log: deps.log };
      return nativeServices({ ...deps, store, mover, mirrors: undefined });
    }
    const { grants } = sessionOf(principal);
    const confined = confinedServices(engines.of(spec), grants, spec.recovery.region);
    const isGuest =
      !isAdministrator({ namespace: principal.namespace, policy }) &&
      [...grants.values()].some(isTenant) &&
      isInstallationStore(stores.place(spec), policy.store);
    return isGuest ? amongOtherTeams(confined) : confined;
  };
  return {
    clusters,
    engines,
    storeAt,
    store: (spec, principal) => storeAt(stores.place(spec), principal),
    engine: (spec, principal) => services(spec, principal).engine,
    points: (spec, principal) => services(spec, principal).points,
    restorer: (spec, principal) => services(spec, principal).restorer,
    mover: (spec, principal) => services(spec, principal).mover,
  };
}

/** A move that lost its access halfway could neither finish nor roll back, so an execution only gains rules. */
function sessions({ regions, policy }: ScenarioAccessDeps): (principal: Principal) => Session {
  const ofExecutions = new WeakMap<object, Session>();
  const rulesOf = memoize((region: KubeObject): RegionAccess => writtenRules(region['spec']));
  return ({ namespace, execution }) => {
    const session: Session = (execution && ofExecutions.get(execution)) ?? {
      grants: new Map(),
      clients: new WeakMap(),
    };
    if (execution !== undefined) ofExecutions.set(execution, session);
    const { grants } = session;
    for (const region of regions()) {
      const { name } = region.metadata;
      const grant = grantIn(name, rulesOf(region), { namespace, policy });
      grants.set(
        name,
        grants.has(name) ? widened(grants.get(name), grant) : grant && { ...grant, ...execution },
      );
    }
    return session;
  };
}

/** @returns `before` itself if there is no new rule */
function widened(before: Grant | undefined, now: Grant | undefined): Grant | undefined {
  if (before === undefined || now === undefined) return undefined;
  const added = now.rules.filter((rule) => !before.rules.some((known) => isDeepStrictEqual(known, rule)));
  return added.length === 0 ? before : { ...before, rules: [...before.rules, ...added] };
}

/** A registered management cluster has its own rules. The objective cluster has none, so it takes the region's. */
function regionAccess(
  name: string,
  { clusters, regions }: ScenarioAccessDeps,
  session: Session,
  principal: Principal,
): ClusterAccess {
  const registered = (region: string) => confinedAccess(region, clusters.region(region), session, principal);
  const access = registered(name);
  const written = at(
    regions().find(({ metadata }) => metadata.name === name),
    'spec',
    'managementCluster',
  );
  const declared = written === undefined ? undefined : managementCluster.safeParse(written).data;
  if (declared === undefined || access.kind === 'unavailable') return access;
  const { destinations } = declared;
  if (declared.name !== undefined)
    return { ...access, management: { access: registered(declared.name), destinations } };
  const grant = session.grants.get(name);
  const cluster =
    grant === undefined
      ? clusters.objective
      : confinedCluster(clusters.objective, deployersOnly(grant), [scenarioLabel(principal)]);
  return { ...access, management: { access: { kind: 'available', cluster }, destinations } };
}

function confinedAccess(
  region: string,
  access: ClusterAccess,
  { grants, clients }: Session,
  principal: Principal,
): ClusterAccess {
  if (access.kind === 'unavailable') return access;
  // The clients and the rules come from separate watches, and a region is not open because its rules are late.
  if (!grants.has(region)) return regionNotFound(region);
  const grant = grants.get(region);
  if (grant === undefined) return access;
  const owners = [principal, ...(grant.drTestId === undefined ? [] : [drTestIdentity(grant.drTestId)])];
  const known = clients.get(access.cluster);
  const cluster =
    known?.confinement?.grant === grant
      ? known
      : confinedCluster(access.cluster, grant, owners.map(scenarioLabel));
  clients.set(access.cluster, cluster);
  return { ...access, cluster };
}

/** A Velero backup has no owner until it is imported, so in the shared store a team may neither import nor remove one. */
const amongOtherTeams = ({ engine, points, ...others }: Services): Services => ({
  ...others,
  engine: {
    ...engine,
    remove: async (scenario, permit, signal) =>
      permit.subject.startsWith(nameStem(scenario)) && engine.remove(scenario, permit, signal),
  },
  points: {
    ...points,
    importBackup: async (name) => ({
      kind: 'unusable',
      message: `${name} is not a recovery point of this scenario, and only administrators may import a Velero backup from the installation's store: choose one of its RecoveryPoints`,
    }),
  },
});

/** Attaches the grants to every point that a service opens, for the views that select and transform its objects. */
function confinedServices(services: Services, grants: Grants, target: string): Services {
  if ([...grants.values()].every((grant) => grant === undefined)) return services;
  const access = { grants, target };
  const { engine, points, restorer, mover } = services;
  const { reconcileStandby } = engine;
  return {
    engine: {
      ...engine,
      ...(reconcileStandby && {
        reconcileStandby: (request, region, signal) =>
          reconcileStandby({ ...request, access }, region, signal),
      }),
    },
    points: {
      ...points,
      access,
      open: async (name, signal) => ({ ...(await points.open(name, signal)), access }),
    },
    restorer,
    mover: {
      ...mover,
      maintainVolumes: (request, region, signal) =>
        mover.maintainVolumes({ ...request, access }, region, signal),
    },
  };
}
