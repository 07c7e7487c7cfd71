/** Finds the deployers that manage an application in its target region, and whether they would undo a restore. */

import { type KubeObject, objectKey, refOf } from '../api/object.ts';
import type { DRScenarioSpec } from '../api/v1alpha1/dr-scenario.ts';
import { denialOf, toSuspend } from '../domain/access/grant.ts';
import { isServiceOrWorkload } from '../domain/execution/conflicts.ts';
import type { Finding } from '../domain/feasibility/feasibility-finding.ts';
import { adoptionPolicyOf } from '../domain/gitops/adoption.ts';
import {
  DEPLOYER_GROUPS,
  type Deployed,
  deploys,
  type Interference,
  interferenceWith,
  isSuspended,
} from '../domain/gitops/deployers.ts';
import { describeTracker, type Tracker, trackerOf } from '../domain/gitops/tracking.ts';
import { groupBy } from '../domain/graph/group-by.ts';
import { isAllowed } from '../fencing/rbac.ts';
import type { Cluster, ResourceType } from '../kube/cluster.ts';
import { grantOf } from '../kube/confined-cluster.ts';
import { inParallel } from '../kube/parallel.ts';
import type { OpenPoint } from '../replication/engine.ts';

export interface FoundDeployer {
  readonly type: ResourceType;
  readonly object: KubeObject;
  /** For messages: `Flux Kustomization flux-system/shop`. */
  readonly title: string;
  /** The first object whose restore it would undo. */
  readonly undoes: (Interference & { readonly key: string }) | undefined;
}

const PARALLEL = 8;

/** Only Services and workloads are examined: they decide whether the application keeps serving. @throws KubeError */
export async function findDeployers(
  point: OpenPoint,
  spec: DRScenarioSpec,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<readonly FoundDeployer[]> {
  const candidates = point.manifest.objects
    .flatMap(({ key }) => (/^(Secret|ConfigMap)\//.test(key) ? [] : (point.object(key) ?? [])))
    .filter(
      (object) =>
        isServiceOrWorkload(object) && (adoptionPolicyOf(spec) === 'All' || trackerOf(object) !== undefined),
    );
  const tracked = await inParallel(candidates, PARALLEL, async (captured) => {
    const type = await cluster.typeFor(refOf(captured), signal);
    const existing = type && (await cluster.get(type, captured.metadata, signal));
    const tracker = trackerOf(existing ?? captured);
    return tracker === undefined ? [] : [{ captured, existing, tracker }];
  });
  const groups = [...groupBy(tracked.flat(), ({ tracker }) => describeTracker(tracker))];
  const found = await inParallel(groups, PARALLEL, async ([title, deployed]) => {
    const named = deployed[0] === undefined ? [] : await deployersNamed(deployed[0].tracker, cluster, signal);
    return named.flatMap(({ type, object }) => {
      const own = deployed.filter(({ captured }) => deploys(object, captured));
      return own.length === 0 ? [] : [{ type, object, title, undoes: firstUndone(object, own) }];
    });
  });
  return found.flat();
}

const firstUndone = (deployer: KubeObject, deployed: readonly Deployed[]): FoundDeployer['undoes'] =>
  deployed.flatMap((pair) => {
    const interference = interferenceWith(deployer, pair);
    return interference === undefined ? [] : [{ ...interference, key: objectKey(pair.captured) }];
  })[0];

/** Lists instead of reading by name, because an Application's tracking mark usually lacks its namespace. */
async function deployersNamed({ kind, namespace, name }: Tracker, cluster: Cluster, signal: AbortSignal) {
  const type =
    kind === 'Helm' ? undefined : await cluster.typeFor({ group: DEPLOYER_GROUPS[kind], kind }, signal);
  if (type === undefined) return [];
  const { items } = await cluster.list(type, { fieldSelector: `metadata.name=${name}` }, signal);
  return items
    .filter(({ metadata }) => namespace === undefined || metadata.namespace === namespace)
    .map((object) => ({ type, object }));
}

/** Reports the deployers that would undo a move and that Antipode will not suspend. @throws KubeError */
export async function deployerFindings(
  point: OpenPoint,
  spec: DRScenarioSpec,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<readonly Finding[]> {
  const findings: Finding[] = [];
  const isOptedIn = spec.gitOps?.suspend === true;
  for (const { type, object, title, undoes } of await findDeployers(point, spec, cluster, signal)) {
    if (undoes === undefined || isSuspended(object)) continue;
    const denial = denialOf(grantOf(cluster), toSuspend(object.metadata));
    if (isOptedIn && denial === undefined && (await isAllowed(cluster, 'patch', type, signal))) continue;
    const alternative = isOptedIn
      ? (denial?.remedy ??
        `add ${type.group} to the chart value recovery.customGroups in ${cluster.name}, so that Antipode can suspend it`)
      : 'set spec.gitOps.suspend: true in the DRScenario';
    findings.push({
      object: undoes.key,
      reason: 'DeployerInterferes',
      message: `the ${title} in ${cluster.name} would ${undoes.effect}`,
      remedy: `${undoes.setting}, or ${alternative}`,
    });
  }
  return findings;
}
