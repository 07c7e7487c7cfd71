/** Finds the deployers that manage an application in its target region, and whether they would undo a restore. */

import { type KubeObject, objectKey, refOf } from '../../api/object.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { adoptionPolicyOf } from '../../domain/graph/gitops/adoption.ts';
import {
  DEPLOYER_GROUPS,
  type Deployed,
  deploys,
  deploysTo,
  type Interference,
  interferenceWith,
  syncInterference,
} from '../../domain/graph/gitops/deployers.ts';
import { describeTracker, type Tracker, trackerOf } from '../../domain/graph/gitops/tracking.ts';
import { isServiceOrWorkload } from '../../domain/records/journal/conflicts.ts';
import type { OpenPoint } from '../../replication/engine.ts';
import type { ResourceType } from '../../system/kube/cluster.ts';
import { findOne, MAX_PARALLEL_REQUESTS } from '../../system/kube/requests.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import {
  type DeployedRegion,
  type DeployerHost,
  inManagementCluster,
  localHost,
  type TimeLimit,
} from './deployer-hosts.ts';

export interface FoundDeployer {
  readonly host: DeployerHost;
  readonly type: ResourceType;
  readonly object: KubeObject;
  /** For messages: `Flux Kustomization flux-system/shop`. */
  readonly title: string;
  /** The first object whose restore it would undo. */
  readonly undoes: (Interference & { readonly key: string }) | undefined;
}

/** The objects that name the same deployer. */
export interface Tracked {
  readonly tracker: Tracker;
  readonly title: string;
  readonly deployed: readonly Deployed[];
}

/** The time limit applies to the management cluster. */
export interface Search extends TimeLimit {
  readonly point: OpenPoint;
  readonly spec: DRScenarioSpec;
  readonly region: DeployedRegion;
}

interface Visited<T> {
  readonly results: readonly T[];
  readonly unseen: readonly Tracked[];
  /** Why the management cluster could not be searched. */
  readonly problem?: string | undefined;
}

/**
 * Calls `visit` for each deployer. The management cluster is queried only for those that are not in the region.
 * @throws KubeError from the region
 */
export async function visitDeployers<T>(
  search: Search,
  signal: AbortSignal,
  visit: (deployer: FoundDeployer, signal: AbortSignal) => Promise<T>,
): Promise<Visited<T>> {
  const visitIn = async (host: DeployerHost, wanted: readonly Tracked[], bounded: AbortSignal) => {
    const found = await inParallel(wanted, MAX_PARALLEL_REQUESTS, (tracked) =>
      deployersOf(tracked, host, bounded),
    );
    return {
      results: await inParallel(found.flat(), MAX_PARALLEL_REQUESTS, (deployer) => visit(deployer, bounded)),
      unseen: wanted.filter((_, index) => found[index]?.length === 0),
    };
  };
  const local = await visitIn(localHost(search.region.cluster), await trackedObjects(search, signal), signal);
  if (local.unseen.length === 0) return local;
  const visitUnseen = (host: DeployerHost, bounded: AbortSignal) => visitIn(host, local.unseen, bounded);
  const { value: remote, problem } = await inManagementCluster(search.region, search, signal, visitUnseen);
  return remote === undefined
    ? { ...local, problem }
    : { ...remote, results: [...local.results, ...remote.results] };
}

/** Services and workloads decide whether the application keeps serving, and Argo CD can prune a restored PVC. */
const isExamined = (object: KubeObject, spec: DRScenarioSpec): boolean =>
  object.kind === 'PersistentVolumeClaim'
    ? trackerOf(object)?.kind === 'Application'
    : isServiceOrWorkload(object) && (adoptionPolicyOf(spec) === 'All' || trackerOf(object) !== undefined);

export const examinedObjects = (point: OpenPoint, spec: DRScenarioSpec): readonly KubeObject[] =>
  point.manifest.objects
    .flatMap(({ key }) => (/^(Secret|ConfigMap)\//.test(key) ? [] : (point.object(key) ?? [])))
    .filter((object) => isExamined(object, spec));

async function trackedObjects(
  { point, spec, region: { cluster } }: Search,
  signal: AbortSignal,
): Promise<readonly Tracked[]> {
  const tracked = await inParallel(examinedObjects(point, spec), MAX_PARALLEL_REQUESTS, async (captured) => {
    const existing = await findOne(cluster, refOf(captured), captured.metadata, signal);
    const tracker = trackerOf(existing ?? captured);
    return tracker === undefined || tracker.kind === 'Helm' ? [] : [{ captured, existing, tracker }];
  });
  return [...Map.groupBy(tracked.flat(), ({ tracker }) => describeTracker(tracker))].flatMap(
    ([title, deployed]) =>
      deployed[0] === undefined ? [] : [{ tracker: deployed[0].tracker, title, deployed }],
  );
}

async function deployersOf(
  { tracker: { kind, namespace, name }, title, deployed }: Tracked,
  host: DeployerHost,
  signal: AbortSignal,
): Promise<readonly FoundDeployer[]> {
  const type =
    kind === 'Helm' ? undefined : await host.cluster.typeFor({ group: DEPLOYER_GROUPS[kind], kind }, signal);
  if (type === undefined) return [];
  // Lists instead of reading by name, because an Application's tracking mark usually lacks its namespace.
  const { items } = await host.cluster.list(type, { fieldSelector: `metadata.name=${name}` }, signal);
  return items.flatMap((object) => {
    if (namespace !== undefined && object.metadata.namespace !== namespace) return [];
    const own = deployed.filter(({ captured }) => deploysTo(object, host) && deploys(object, captured));
    return own.length === 0 ? [] : [{ host, type, object, title, undoes: firstUndone(object, own) }];
  });
}

/** A lasting interference comes first, because it decides how long a suspension lasts. */
function firstUndone(deployer: KubeObject, deployed: readonly Deployed[]): FoundDeployer['undoes'] {
  for (const pair of deployed) {
    const interference = interferenceWith(deployer, pair);
    if (interference !== undefined) return { ...interference, key: objectKey(pair.captured) };
  }
  const pvc = deployed.find(({ captured }) => captured.kind === 'PersistentVolumeClaim');
  const [first, sync] = [pvc ?? deployed[0], syncInterference(deployer, pvc !== undefined)];
  return first && sync && { ...sync, key: objectKey(first.captured) };
}
