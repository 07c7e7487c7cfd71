/** Whether an operator runs and leads, of which version, and whether clocks agree. */

import { textAt } from '../../api/fields.ts';
import { type Clock, elapsed, type Instant, type Millis, millis, seconds } from '../../domain/time.ts';
import type { Cluster } from '../../kube/cluster.ts';
import type { ObservedLease } from '../../kube/lease.ts';
import { LEASE_NAME, leaseLock } from '../../kube/lease-lock.ts';
import { DEPLOYMENTS } from '../../kube/resource-types.ts';
import { ANTIPODE_VERSION } from '../../version.ts';
import { span } from '../span.ts';
import { type Finding, good } from './finding.ts';

/** Longer than a leader takes to renew its lease. */
const A_RENEWAL = seconds(5);
/** Ages of seconds are read by people, so more than this would mislead them. */
const CLOCKS_AGREE = seconds(10);

/** @throws KubeError */
export async function checkLeader(
  objective: Cluster,
  namespace: string,
  clock: Clock,
  signal: AbortSignal,
): Promise<readonly Finding[]> {
  const lock = leaseLock(objective, { namespace, name: LEASE_NAME });
  const lease = await lock.read(signal);
  const about = 'operator';
  if (lease === undefined || lease.record.holder === '') {
    const remedy = `see kubectl -n ${namespace} get pods,leases; if it runs in another namespace, pass --operator-namespace`;
    return [{ state: 'Wrong', about, message: `none leads in namespace ${namespace}`, remedy }];
  }
  const { holder, leaseDuration } = lease.record;
  const age = ageOf(lease, clock.now());
  if (Math.abs(age) <= leaseDuration) return [good(about, `${holder} leads`)];
  // Its clock may be another one than ours: a leader is one that renews.
  await clock.sleep(A_RENEWAL, signal);
  const later = await lock.read(signal);
  if (later === undefined || later.version === lease.version) {
    const message = `${holder} led last, and has not renewed its lease for ${span(millis(Math.abs(age)))}`;
    const remedy = `nothing is protected meanwhile: see kubectl -n ${namespace} get pods, and the log of the operator`;
    return [{ state: 'Wrong', about, message, remedy }];
  }
  return [
    good(about, `${later.record.holder} leads`),
    ...clocksOf('of the operator', ageOf(later, clock.now())),
  ];
}

const ageOf = ({ record }: ObservedLease, now: Instant): Millis => elapsed(record.renewed, now);

function clocksOf(whose: string, ahead: Millis): readonly Finding[] {
  const about = 'clocks';
  if (Math.abs(ahead) <= CLOCKS_AGREE) return [good(about, `ours and that ${whose} agree`)];
  const message = `ours is ${span(millis(Math.abs(ahead)))} ${ahead > 0 ? 'ahead of' : 'behind'} that ${whose}`;
  const remedy =
    'synchronise both with NTP: until then, ages and losses that are shown here are wrong by that';
  return [{ state: 'Wrong', about, message, remedy }];
}

/** @throws KubeError */
export async function checkClock(
  objective: Cluster,
  clock: Pick<Clock, 'now'>,
  signal: AbortSignal,
): Promise<readonly Finding[]> {
  const theirs = await objective.time(signal);
  return theirs === undefined ? [] : clocksOf('of the API server', elapsed(theirs, clock.now()));
}

/** Of the operator that the chart has installed. @throws KubeError */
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
  const all = `command line ${ANTIPODE_VERSION}, operator ${versions.join(', ') || 'not known'}, Kubernetes ${kubernetes}`;
  return versions.every((version) => version === ANTIPODE_VERSION)
    ? [good(about, all)]
    : [{ state: 'Look', about, message: all, remedy: "install the command line of the operator's version" }];
}
