/** Checks the addresses that a scenario makes the operator call against the chart value `access.receivers`. Pure. */

import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { firstFew } from '../../base/first-few.ts';
import { type AddressRequest, addressChecks } from '../../graph/dns/address-check.ts';
import { parseTarget } from '../../graph/dns/desired.ts';
import { covers, isAdministrator, type Requester } from './grant.ts';

/** @returns the URL prefixes that the scenarios of a namespace may call; undefined allows any */
export function receiversFor(requester: Requester): readonly string[] | undefined {
  const { namespace, policy } = requester;
  if (policy.receivers === undefined) return isAdministrator(requester) ? undefined : [];
  return policy.receivers.flatMap((entry) =>
    typeof entry === 'string' ? entry : covers(entry.scenariosIn, namespace) ? entry.url : [],
  );
}

/** @param allowed the allowed URL prefixes; undefined allows any URL */
export function isReceiverUrlAllowed(url: string, allowed: readonly string[] | undefined): boolean {
  if (allowed === undefined) return true;
  const normalized = normalize(url);
  const prefixes = allowed.flatMap((entry) => normalize(entry) ?? []);
  return normalized !== undefined && prefixes.some((prefix) => normalized.startsWith(prefix));
}

/** Resolves `..` as the request would, and appends a slash so that a prefix matches only whole path segments. */
function normalize(url: string): string | undefined {
  const parsed = URL.parse(url) ?? undefined;
  return parsed && `${parsed.protocol}//${parsed.host}${parsed.pathname}`.replace(/\/*$/, '/');
}

/**
 * Returns why the operator may not connect to the name servers and checked addresses that a spec lists. An address
 * that a load balancer reports is not known in advance, and is not the author's choice.
 */
export function dnsAddressProblem(
  { records, authoritativeServers = [] }: DRScenarioSpec['dns'],
  { namespace, policy }: Requester,
): string | undefined {
  const allowed = receiversFor({ namespace, policy });
  if (allowed === undefined) return undefined;
  // Otherwise the check would be refused only in the middle of a failover.
  const requested = records.find(({ check }) => check?.protocol?.startsWith('HTTP') === true);
  if (allowed.length === 0 && requested !== undefined)
    return `spec.dns makes the operator send HTTP requests to the addresses of ${requested.hostname}, which scenarios in ${namespace} may not do: have each address added to the chart value access.receivers`;
  const checked = records.flatMap((record) =>
    [record.source, record.recovery]
      .flatMap(({ addresses = [] }) =>
        addressChecks(
          record,
          addresses.flatMap((address) => parseTarget(address) ?? []),
          undefined,
        ),
      )
      .flatMap(({ requests }) => requests.map(urlOf)),
  );

  const denied = [
    ...new Set([...authoritativeServers.map((server) => `tcp://${server}`), ...checked]),
  ].filter((url) => !isReceiverUrlAllowed(url, allowed));
  return denied.length === 0
    ? undefined
    : `spec.dns makes the operator connect to ${firstFew(denied, 8)}, which scenarios in ${namespace} may not do: have each address added to the chart value access.receivers`;
}

const urlOf = (request: AddressRequest): string =>
  request.kind === 'http'
    ? request.url.href
    : `tcp://${request.host.includes(':') ? `[${request.host}]` : request.host}:${request.port}`;
