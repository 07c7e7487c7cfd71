/** Checks that the operator has a leader and reports failures, that versions match, and that clocks agree. */

import { arrayAt, numberAt, textAt, textsAt } from '../../api/fields.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { type Clock, elapsed, type Millis, millis, seconds } from '../../domain/base/time.ts';
import {
  describeSilence,
  type OperatorLiveness,
  operatorNamespaceOf,
  shardOf,
} from '../../domain/executions/liveness/liveness.ts';
import { leaderClockLead, type Resource } from '../../domain/executions/liveness/signs.ts';
import { type ScenarioObject, scenarioKeyOf } from '../../domain/records/scenario/facts.ts';
import { SHARD_LABEL } from '../../domain/records/scenario/shards.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { listOf } from '../../system/kube/requests.ts';
import { DEPLOYMENTS } from '../../system/kube/resource-types.ts';
import { ANTIPODE_VERSION } from '../../system/version.ts';
import { MAX_CLOCK_SKEW, readLiveness } from '../connection/liveness.ts';
import type { CliContext } from '../context.ts';
import { isFromChart } from '../install/releases.ts';
import { span } from '../output/durations.ts';
import { type Finding, failedCheck, finding, good } from './finding.ts';

/** Checks the main operator and every shard. */
export async function checkOperators(
  objective: Cluster,
  scope: { readonly operatorNamespace: string; readonly namespace?: string },
  cli: Pick<CliContext, 'clock' | 'signal'>,
): Promise<readonly Finding[]> {
  const { liveness, facts, failure } = await readLiveness(objective, scope, cli);
  const namespace = operatorNamespaceOf(facts.regions, scope.operatorNamespace);
  const findingOf = (operator: OperatorLiveness): Finding => {
    const { shard, state, leader } = operator;
    const about = shard === undefined ? 'operator' : `shard ${shard}`;
    if (state === 'Live')
      return good(
        about,
        leader === undefined ? 'it has recently updated the status' : `${leader} is the leader`,
      );
    if (state === 'Stale') {
      const remedy = `check kubectl -n ${namespace} get pods and the operator's log. For emergency recovery without it, see kubectl dr recover --help`;
      return finding('Wrong', about, `${describeSilence(operator)}, so the status is stale`, remedy);
    }
    if (failure !== undefined) return failedCheck(about, failure);
    if (leader !== undefined) {
      const message = `the lease of ${leader} was renewed in the future`;
      return finding('Unknown', about, message, "check the API server's clock");
    }
    const otherwise =
      shard === undefined ? 'if it runs in another namespace, pass --operator-namespace' : LABEL_REMEDY;
    const remedy = `see kubectl -n ${namespace} get pods,leases; ${otherwise}`;
    return finding('Wrong', about, `no operator holds the leader lease in namespace ${namespace}`, remedy);
  };
  return [
    ...liveness.operators.map(findingOf),
    ...facts.regions.flatMap(checkShardLabel),
    ...facts.leases.flatMap(checkLeaderClock),
  ];
}

const LABEL_REMEDY = `the label ${SHARD_LABEL} of a RegionHealth must be in the chart value shards`;

function checkShardLabel(region: Resource): readonly Finding[] {
  const label = region.metadata.labels?.[SHARD_LABEL];
  if (label === undefined || label === shardOf(region)) return [];
  const message = `it has not taken over the region ${region.metadata.name}`;
  return [{ state: 'Wrong', about: `shard ${label}`, message, remedy: LABEL_REMEDY }];
}

/** A slow renewal looks like a clock that is behind, by up to the duration of the Lease. */
function checkLeaderClock(lease: Resource): readonly Finding[] {
  const lead = leaderClockLead(lease) ?? millis(0);
  const tolerance = Math.max(MAX_CLOCK_SKEW, seconds(numberAt(lease, 'spec', 'leaseDurationSeconds') ?? 0));
  return Math.abs(lead) <= tolerance ? [] : checkSkew("the operator's clock", lead);
}

function checkSkew(clock: string, ahead: Millis): readonly Finding[] {
  const about = 'clocks';
  if (Math.abs(ahead) <= MAX_CLOCK_SKEW) return [good(about, `${clock} matches that of the API server`)];
  const message = `${clock} is ${span(millis(Math.abs(ahead)))} ${ahead > 0 ? 'ahead of' : 'behind'} that of the API server`;
  const remedy =
    'synchronise both with NTP; until then, the ages and data loss shown here are off by that much';
  return [{ state: 'Wrong', about, message, remedy }];
}

/** @throws KubeError */
export async function checkClock(
  objective: Cluster,
  clock: Pick<Clock, 'now'>,
  signal: AbortSignal,
): Promise<readonly Finding[]> {
  const serverTime = await objective.time(signal);
  if (serverTime !== undefined) return checkSkew('the local clock', elapsed(serverTime, clock.now()));
  return [
    finding('Unknown', 'clocks', 'the API server did not report its time', 'compare the clocks manually'),
  ];
}

/** Compares with the version label of the chart's Deployment. @throws KubeError */
export async function checkVersion(
  objective: Cluster,
  namespace: string,
  signal: AbortSignal,
): Promise<readonly Finding[]> {
  const labelSelector = 'app.kubernetes.io/component in (operator,observer)';
  const { items } = await objective.list(DEPLOYMENTS, { namespace, labelSelector }, signal);
  const versions = items
    .filter(isFromChart)
    .flatMap(({ metadata }) => metadata.labels?.['app.kubernetes.io/version'] ?? []);
  const kubernetes = textAt(JSON.parse(await objective.raw('/version', signal)), 'gitVersion') ?? 'unknown';
  const about = 'versions';
  const all = `CLI ${ANTIPODE_VERSION}, operator ${versions.join(', ') || 'unknown'}, Kubernetes ${kubernetes}`;
  if (versions.length === 0) {
    const remedy = 'if the chart is installed in another namespace, pass --operator-namespace';
    return [finding('Unknown', about, all, remedy)];
  }
  return versions.every((version) => version === ANTIPODE_VERSION)
    ? [good(about, all)]
    : [{ state: 'Look', about, message: all, remedy: 'install the CLI version that matches the operator' }];
}

/** Without a receiver or the chart's alerts, only someone who looks sees a failure. @throws KubeError */
export async function checkNotifications(
  objective: Cluster,
  namespace: string,
  scenarios: readonly ScenarioObject[],
  signal: AbortSignal,
): Promise<readonly Finding[]> {
  const silent = scenarios.filter(({ spec }) => spec.notify === undefined).map(scenarioKeyOf);
  const ofChart = async (group: string, kind: string) =>
    (await listOf(objective, { group, kind }, { namespace }, signal)).filter(isFromChart);
  if (silent.length === 0 || (await ofChart('monitoring.coreos.com', 'PrometheusRule')).length > 0) return [];
  const hasReceivers = (await ofChart('apps', 'Deployment'))
    .flatMap((one) => arrayAt(one, 'spec', 'template', 'spec', 'containers'))
    .some((container) => textsAt(container, 'args').some((text) => text.startsWith('--notify=')));
  const message = `no receiver is told about the failures of ${firstFew(silent, 3)}`;
  const remedy = 'set the chart value notify or prometheusRule.enabled: see docs/operate/monitoring.md';
  return hasReceivers ? [] : [finding('Look', 'notifications', message, remedy)];
}
