/**
 * Builds the conditions about access to a region's cluster: whether the kubeconfig is usable, whether the API server is
 * reachable, and when the credentials expire.
 */

import type { RegionHealthReason } from '../../api/v1alpha1/reasons/region-health.ts';
import { type ConditionUpdate, conditionUpdate } from '../../domain/base/conditions.ts';
import { elapsed, type Instant, minutes, toRfc3339 } from '../../domain/base/time.ts';
import type { CredentialsExpiry } from '../../system/kube/client/certificates.ts';
import { gkeEndpointHint } from '../../system/kube/regions/region-access.ts';
import type { RegionCache } from './cache.ts';
import type { RegionCheckResults } from './gather.ts';

export interface Update extends ConditionUpdate {
  readonly reason: RegionHealthReason;
}

export const update = conditionUpdate<RegionHealthReason>;

export function accessConditions(
  results: RegionCheckResults,
  { zones, cluster }: Pick<RegionCache, 'zones' | 'cluster'>,
  now: Instant,
): readonly Update[] {
  const wasSeen = zones.length > 0 || cluster !== undefined;
  return [accepted(results), reachable(results, wasSeen), credentials(results, now)];
}

function accepted({ access }: RegionCheckResults): Update {
  if (access.kind === 'unavailable') return update('Accepted', 'False', access.reason, access.message);
  const login = access.identity ? `${access.identity.provider} identity` : 'kubeconfig';
  return update('Accepted', 'True', 'SpecAccepted', `the spec and the ${login} are in use`);
}

function reachable({ controlPlane, access }: RegionCheckResults, wasSeen: boolean): Update {
  if (controlPlane.kind === 'silent') {
    const status = controlPlane.reason === 'NotQueried' ? 'Unknown' : 'False';
    const mayBeWrongHost = !wasSeen && WRONG_HOST_REASONS.has(controlPlane.reason);
    const remedy = mayBeWrongHost && access.kind === 'available' ? loopbackRemedy(access.cluster.server) : '';
    const message = `the API server ${controlPlane.why}: ${controlPlane.detail}${remedy}${refusalRemedy(controlPlane.reason, access)}`;
    return { type: 'Reachable', status, reason: controlPlane.reason, message };
  }
  const server = access.kind === 'available' ? access.cluster.server : 'the API server';
  return update('Reachable', 'True', 'ControlPlaneAnswers', `${server} is reachable`);
}

function refusalRemedy(reason: RegionHealthReason, access: RegionCheckResults['access']): string {
  if (access.kind === 'unavailable') return '';
  const { identity, cluster } = access;
  if (reason === 'Forbidden' && identity !== undefined)
    return ". Check that the chart value trustedUsers in that region lists the operator's user name";
  if (reason !== 'Unauthorized') return '';
  if (identity !== undefined)
    return `. Check that the API server trusts the operator's ${identity.provider} identity, and can reach its issuer`;
  const hint = gkeEndpointHint(cluster.server);
  return hint === undefined ? '' : `. ${hint}`;
}

/** The reasons that occur when an address points to the wrong machine. */
const WRONG_HOST_REASONS: ReadonlySet<RegionHealthReason> = new Set([
  'NoAnswer',
  'UntrustedCertificate',
  'UnexpectedAnswer',
]);

/** Kubeconfigs are often generated on the machine that hosts the cluster, where a loopback address works. */
function loopbackRemedy(server: string): string {
  const host = URL.parse(`https://${server}`)?.hostname ?? server;
  if (!/^(localhost|.*\.localhost|127\..*|0\.0\.0\.0|\[::1?\])$/.test(host)) return '';
  return `. The kubeconfig uses the loopback address ${host}, which points to Antipode's own Pod or host: set server to an address that is reachable from there (for a kind cluster, use \`kind get kubeconfig --internal\`)`;
}

/** Long enough for an administrator to notice and renew the credentials. */
const EXPIRY_WARNING_PERIOD = minutes(7 * 24 * 60);
/** Otherwise a token that is valid for a day would be reported from the moment it is issued. */
const EXPIRY_WARNING_SHARE = 1 / 5;

const warningPeriod = ({ since, at }: CredentialsExpiry): number =>
  Math.min(
    EXPIRY_WARNING_PERIOD,
    since === undefined ? Infinity : Math.max(0, elapsed(since, at)) * EXPIRY_WARNING_SHARE,
  );

/** The expiry time uses the issuer's clock, so this only warns. The API server decides whether to reject them. */
function credentials({ access, controlPlane }: RegionCheckResults, now: Instant): Update {
  const type = 'CredentialsCurrent';
  if (access.kind === 'unavailable') return update(type, 'Unknown', access.reason, access.message);
  const { credentialsEnd: end, identity } = access;
  if (identity?.problem !== undefined && end !== undefined) {
    const message = `the ${identity.provider} token is not being renewed: ${identity.problem}. From ${toRfc3339(end.at)}, Antipode cannot replicate from, restore to or fence this region. Repair the identity, or run kubectl dr region add ${access.cluster.name} --context CONTEXT --auth token`;
    return update(type, 'False', 'CredentialsNotRenewed', message);
  }
  const isCurrent = identity !== undefined || end === undefined || elapsed(now, end.at) > warningPeriod(end);
  if (isCurrent && controlPlane.kind === 'silent' && controlPlane.reason === 'Unauthorized') {
    const message = 'the API server rejects the credentials, although they have not expired';
    return update(type, 'Unknown', 'Unauthorized', message);
  }
  const current = (message: string): Update => update(type, 'True', 'CredentialsCurrent', message);
  if (identity !== undefined) return current(`the ${identity.provider} token is renewed automatically`);
  if (end === undefined) return current('the credentials have no known expiry');
  const left = elapsed(now, end.at);
  const expiry = `the kubeconfig's ${end.of} ${left > 0 ? 'expires' : 'expired'} at ${toRfc3339(end.at)}`;
  const remedy = `For a token that does not expire, run kubectl dr region add ${access.cluster.name} --context CONTEXT`;
  if (isCurrent) return current(`${expiry}. ${remedy}`);
  const message = `${expiry}. Without valid credentials, Antipode cannot replicate from or restore to this region. ${remedy}`;
  return update(type, 'False', left > 0 ? 'CredentialsExpireSoon' : 'CredentialsExpired', message);
}
