/** Checks that the operator has a leader, that versions match, and that clocks agree. */

import { textAt } from '../../api/fields.ts';
import { regionHealthKind } from '../../api/v1alpha1/region-health.ts';
import { resourceOf } from '../../controllers/resources.ts';
import { leaseNameOf, SHARD_LABEL } from '../../domain/shards.ts';
import { type Clock, elapsed, type Instant, type Millis, millis, seconds } from '../../domain/time.ts';
import type { Cluster } from '../../kube/cluster.ts';
import type { ObservedLease } from '../../kube/lease.ts';
import { leaseLock } from '../../kube/lease-lock.ts';
import { DEPLOYMENTS } from '../../kube/resource-types.ts';
import { ANTIPODE_VERSION } from '../../version.ts';
import { span } from '../durations.ts';
import { type Finding, good } from './finding.ts';

/** Longer than a leader takes to renew its lease. */
const LEASE_RENEWAL_WAIT = seconds(5);
/** Ages are displayed in seconds, so a larger skew would be misleading. */
const MAX_CLOCK_SKEW = seconds(10);

/** @throws KubeError */
export async function checkLeader(
  objective: Cluster,
  namespace: string,
  clock: Clock,
  signal: AbortSignal,
  shard?: string,
): Promise<readonly Finding[]> {
  const lock = leaseLock(objective, { namespace, name: leaseNameOf(shard) });
  const lease = await lock.read(signal);
  const about = shard === undefined ? 'operator' : `shard ${shard}`;
  if (lease === undefined || lease.record.holder === '') {
    const otherwise =
      shard === undefined
        ? 'if it runs in another namespace, pass --operator-namespace'
        : `the label ${SHARD_LABEL} of a RegionHealth must be in the chart value shards`;
    const remedy = `see kubectl -n ${namespace} get pods,leases; ${otherwise}`;
    return [
      {
        state: 'Wrong',
        about,
        message: `no operator holds the leader lease in namespace ${namespace}`,
        remedy,
      },
    ];
  }
  const { holder, leaseDuration } = lease.record;
  const age = ageOf(lease, clock.now());
  if (Math.abs(age) <= leaseDuration) return [good(about, `${holder} is the leader`)];
  // The lease may only look stale because of clock skew, so check whether it is being renewed.
  await clock.sleep(LEASE_RENEWAL_WAIT, signal);
  const later = await lock.read(signal);
  if (later === undefined || later.version === lease.version) {
    const message = `${holder} was the last leader and has not renewed its lease for ${span(millis(Math.abs(age)))}`;
    const remedy = `no recovery points are being captured. Check kubectl -n ${namespace} get pods and the operator's log`;
    return [{ state: 'Wrong', about, message, remedy }];
  }
  return [
    good(about, `${later.record.holder} is the leader`),
    ...checkSkew('of the operator', ageOf(later, clock.now())),
  ];
}

/** @throws KubeError */
export async function checkShards(
  objective: Cluster,
  namespace: string,
  clock: Clock,
  signal: AbortSignal,
): Promise<readonly Finding[]> {
  const { items } = await objective.list(
    resourceOf(regionHealthKind),
    { labelSelector: SHARD_LABEL },
    signal,
  );
  const shards = new Set(items.flatMap(({ metadata }) => metadata.labels?.[SHARD_LABEL] ?? []));
  return (
    await Promise.all([...shards].map((shard) => checkLeader(objective, namespace, clock, signal, shard)))
  ).flat();
}

const ageOf = ({ record }: ObservedLease, now: Instant): Millis => elapsed(record.renewed, now);

function checkSkew(whose: string, ahead: Millis): readonly Finding[] {
  const about = 'clocks';
  if (Math.abs(ahead) <= MAX_CLOCK_SKEW) return [good(about, `the local clock matches that ${whose}`)];
  const message = `the local clock is ${span(millis(Math.abs(ahead)))} ${ahead > 0 ? 'ahead of' : 'behind'} that ${whose}`;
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
  return serverTime === undefined
    ? [
        {
          state: 'Unknown',
          about: 'clocks',
          message: 'the API server did not report its time',
          remedy: 'compare the clocks manually',
        },
      ]
    : checkSkew('of the API server', elapsed(serverTime, clock.now()));
}

/** Compares with the version label of the chart's Deployment. @throws KubeError */
export async function checkVersion(
  objective: Cluster,
  namespace: string,
  signal: AbortSignal,
): Promise<readonly Finding[]> {
  const labelSelector = 'app.kubernetes.io/component in (operator,observer)';
  const { items } = await objective.list(DEPLOYMENTS, { namespace, labelSelector }, signal);
  const versions = items.flatMap(({ metadata: { labels = {} } }) =>
    labels['helm.sh/chart']?.startsWith('antipode-') === true
      ? (labels['app.kubernetes.io/version'] ?? [])
      : [],
  );
  const kubernetes = textAt(JSON.parse(await objective.raw('/version', signal)), 'gitVersion') ?? 'unknown';
  const about = 'versions';
  const all = `CLI ${ANTIPODE_VERSION}, operator ${versions.join(', ') || 'unknown'}, Kubernetes ${kubernetes}`;
  if (versions.length === 0)
    return [
      {
        state: 'Unknown',
        about,
        message: all,
        remedy: 'if the chart is installed in another namespace, pass --operator-namespace',
      },
    ];
  return versions.every((version) => version === ANTIPODE_VERSION)
    ? [good(about, all)]
    : [{ state: 'Look', about, message: all, remedy: 'install the CLI version that matches the operator' }];
}
