/** Reports the deployers that would undo a move and that Antipode will not suspend, and those that it cannot see. */

import { objectKey } from '../../api/object.ts';
import { seconds } from '../../domain/base/time.ts';
import {
  APPLICATION_SET,
  applicationSetOf,
  isDeployedInTarget,
  isKeptStopped,
  isSuspended,
  missingPreservedFields,
} from '../../domain/graph/gitops/deployers.ts';
import { denialOf, toSuspend } from '../../domain/records/access/grant.ts';
import type { Finding } from '../../domain/records/scenario/feasibility-finding.ts';
import type { ScenarioName } from '../../replication/scenario.ts';
import { grantOf } from '../../system/kube/confined-cluster.ts';
import { findOne } from '../../system/kube/requests.ts';
import { isAllowed } from '../fencing/rbac.ts';
import { type FoundDeployer, type Search, type Tracked, visitDeployers } from './find-deployers.ts';
import { suspensionLabel } from './suspend.ts';

export interface DeployerCheck extends Pick<Search, 'point' | 'spec' | 'region' | 'clock'> {
  readonly scenario: ScenarioName;
}

const MANAGEMENT_TIMEOUT = seconds(5);

/** @throws KubeError if the region itself cannot be read */
export async function deployerFindings(
  check: DeployerCheck,
  signal: AbortSignal,
): Promise<readonly Finding[]> {
  const examine = async (deployer: FoundDeployer, bounded: AbortSignal): Promise<readonly Finding[]> => {
    const { host, object, title, undoes } = deployer;
    if (undoes === undefined || isSuspended(object)) return [];
    const alternative = await neededToSuspend(deployer, check, bounded);
    if (alternative === undefined) return [];
    const message = `the ${title} in ${host.cluster.name} would ${undoes.effect}`;
    const remedy = `${undoes.setting}, or ${alternative}`;
    return [{ object: undoes.key, reason: 'DeployerInterferes', message, remedy }];
  };
  const search = { ...check, time: MANAGEMENT_TIMEOUT };
  const { results, unseen, problem } = await visitDeployers(search, signal, examine);
  return [...results.flat(), ...unseen.flatMap((tracked) => unseenFinding(tracked, check, problem) ?? [])];
}

/** @returns undefined if a move will suspend the deployer */
async function neededToSuspend(
  { host: { cluster, isLocal }, type, object }: FoundDeployer,
  { spec, scenario }: DeployerCheck,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (spec.gitOps?.suspend === false) return 'remove spec.gitOps.suspend: false from the DRScenario';
  const denial = denialOf(grantOf(cluster), toSuspend(object.metadata));
  if (denial !== undefined) return denial.remedy;
  const { namespace = '' } = object.metadata;
  if (!(await isAllowed(cluster, 'patch', { ...type, namespace }, signal))) {
    const [entry, value] = isLocal
      ? [type.group, 'recovery.customGroups']
      : [namespace, 'deployers.suspendIn'];
    return `add ${entry} to the chart value ${value} in ${cluster.name}, so that Antipode can suspend it`;
  }
  const name = applicationSetOf(object);
  const owner =
    name === undefined ? undefined : await findOne(cluster, APPLICATION_SET, { namespace, name }, signal);
  return owner && missingPreservedFields(owner, suspensionLabel(scenario));
}

/** A deployer whose manifests run the workload does no harm, so it matters only if it is to be suspended. */
export function unseenFinding(
  { title, deployed }: Tracked,
  { spec: { gitOps }, region: { cluster, management } }: Pick<DeployerCheck, 'spec' | 'region'>,
  problem: string | undefined,
): Finding | undefined {
  const stopped = deployed.find(isKeptStopped);
  const affected = stopped ?? (gitOps?.suspend === true ? deployed.find(isDeployedInTarget) : undefined);
  if (affected === undefined || gitOps?.assumeIgnoreRules === true) return undefined;
  const fix =
    problem === undefined
      ? `${management === undefined ? 'set spec.managementCluster' : 'list its destination in spec.managementCluster.destinations'} of RegionHealth ${cluster.name}`
      : 'restore access to that cluster, which needs the chart value deployers.read=true';
  return {
    object: objectKey(affected.captured),
    reason: 'DeployerNotFound',
    message: `the ${title} manages it in ${cluster.name} and may ${stopped === undefined ? 'start it out of order' : 'stop it again'}, but ${problem ?? 'was not found'}`,
    remedy: `${fix}, or check its ignore rules yourself and set spec.gitOps.assumeIgnoreRules: true in the DRScenario`,
    ...(problem !== undefined && { isTemporary: true }),
  };
}
