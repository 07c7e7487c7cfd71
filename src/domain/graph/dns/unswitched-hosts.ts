/**
 * Finds the host names that an application serves and that none of its DNS records switches. Their traffic stays with
 * the old region: another cluster's external-dns does not take over a record that it does not own. Pure.
 */
import type { KubeObject } from '../../../api/object.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { indexBy } from '../../base/alike.ts';
import { matchesWildcard } from '../../base/wildcard.ts';
import type { PointManifest } from '../../objects/point-format/point.ts';
import { hostnamesRoutedBy } from '../../objects/routed-hostnames.ts';

type Dns = DRScenarioSpec['dns'];

/** The `object` of the notes in `status.feasibility.notes` that name these hosts. */
export const UNSWITCHED_HOSTS = 'spec.dns.records';

const CLUSTER_LOCAL = /^[^.]*$|\.svc$|\.cluster\.local$/;
const HOSTS_PER_TEXT = 10;

/** Maps each such host name to the objects that route it. */
export function unswitchedHosts(
  objects: readonly KubeObject[],
  { records, switchedElsewhere = [] }: Dns,
): ReadonlyMap<string, readonly KubeObject[]> {
  const switched = [...records.map(({ hostname }) => hostname), ...switchedElsewhere];
  const isUnswitched = (host: string): boolean =>
    !CLUSTER_LOCAL.test(host) && !switched.some((pattern) => matchesWildcard(pattern, host));
  return indexBy(objects, (object) => hostnamesRoutedBy(object).filter(isUnswitched));
}

/** A message has a limited length, so many hosts take several. */
const inLists = (hosts: readonly string[]): readonly string[] =>
  [...Map.groupBy(hosts.toSorted(), (_, index) => Math.floor(index / HOSTS_PER_TEXT)).values()].map((some) =>
    some.join(', '),
  );

export const unswitchedHostNotes = (
  objects: readonly KubeObject[],
  dns: Dns,
): NonNullable<PointManifest['lacks']> =>
  inLists([...unswitchedHosts(objects, dns).keys()]).map((hosts) => ({
    object: UNSWITCHED_HOSTS,
    message: `no move switches ${hosts}, so that traffic stays with the old region`,
    remedy:
      "add a record for each host, or set spec.dns.switchedElsewhere: ['*'] if something else redirects them",
  }));

/** @param addresses by host name; empty where no load balancer has an address yet */
export const unswitchedHostWarnings = (
  addresses: ReadonlyMap<string, readonly string[]>,
  from: string,
  to: string,
): readonly string[] =>
  [...Map.groupBy(addresses.keys(), (host) => addresses.get(host)?.join(', ') ?? '')].flatMap(
    ([address, hosts]) =>
      inLists(hosts).map(
        (names) =>
          `DNS was not switched for ${names}, so that traffic may still go to ${from}. Point it at ${address === '' ? `the load balancer in ${to}, whose address is not known` : `${address} in ${to}`}.`,
      ),
  );
