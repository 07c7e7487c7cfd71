/**
 * Finds the source region's addresses in objects by comparing values, whichever field or annotation holds them. The
 * results are published, so they never show which address a Secret contains. Pure.
 */

import { arrayAt, textAt } from '../../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../../api/object.ts';
import type { TransformSpec } from '../../../../api/v1alpha1/dr-scenario-transforms.ts';
import { alike } from '../../../base/alike.ts';
import { firstFew } from '../../../base/first-few.ts';
import { isLoadBalancer } from '../../../data/platform/load-balancers.ts';
import { forEachText } from '../../../data/transforms/mentions.ts';
import { canonicalIpv6 } from '../../../graph/dns/desired.ts';
import { isHelmRecord } from '../../../graph/gitops/tracking.ts';
import { pathText } from '../../../objects/field-path.ts';
import { kindOf } from '../../../objects/kinds.ts';
import type { MissingDependency } from '../../../records/scenario/feasibility-finding.ts';

/** Points store these keys. */
const ROLES = {
  requested: 'a requested load balancer or external address',
  dns: 'the target of a DNS record',
  balancer: 'the address of a load balancer',
  service: 'the cluster IP of a Service',
  node: 'the address of a node',
  server: 'the address of the API server',
} as const;
type Role = keyof typeof ROLES;

/** The role of each address, by its canonical spelling. */
export type Addresses = ReadonlyMap<string, string>;

const IPV4 = /(?<!\w|\d\.)\d{1,3}(?:\.\d{1,3}){3}(?!\w|\.\d)/g;
const IPV6 = /(?<!\w)(?=[\da-f]{0,4}:[\da-f]{0,4}:)[\da-f:]{3,39}(?!\w)/g;
const HOST = /(?<![\w-])[\w-]{1,63}(?:\.[\w-]{1,63})+/g;
const ESCAPE = /\\[nrt]|%[\da-f]{2}/g;
/** These mean the same in every region. */
const LOCAL: ReadonlySet<string> = new Set(['127.0.0.1', '0.0.0.0', '::1', '::']);

const ipsIn = (lowerCase: string): readonly string[] => [
  ...(lowerCase.match(IPV4) ?? []),
  ...(lowerCase.match(IPV6) ?? []).flatMap((text) => canonicalIpv6(text) ?? []),
];

/** Returns the whole IP addresses and host names in a text, in their canonical spelling. */
function addressesIn(text: string): readonly string[] {
  if (!/[.:]/.test(text)) return [];
  const plain = text.toLowerCase().replace(ESCAPE, ' ');
  return [...new Set([...ipsIn(plain), ...(plain.match(HOST) ?? [])])].filter((one) => !LOCAL.has(one));
}

export const withRole = (role: Role, values: readonly unknown[]): readonly (readonly [string, Role])[] =>
  values.flatMap((value) => addressesIn(textAt(value) ?? '')).map((address) => [address, role]);

/** Returns the addresses that the cluster has given to a Service, Ingress, Gateway, node or the like. */
export function assignedAddresses(object: KubeObject): readonly (readonly [string, Role])[] {
  const inStatus = [
    ...arrayAt(object, 'status', 'loadBalancer', 'ingress'),
    ...arrayAt(object, 'status', 'addresses'),
  ].flatMap((entry) => ['ip', 'hostname', 'value', 'address'].map((name) => textAt(entry, name)));
  const kind = kindOf(object);
  // A node's host name is also its name, which many objects have for other reasons.
  const { name } = object.metadata;
  if (kind === 'Node') return withRole('node', inStatus).filter(([address]) => address !== name);
  const clusterIPs = kind === 'Service' ? arrayAt(object, 'spec', 'clusterIPs') : [];
  return [...withRole('service', clusterIPs), ...withRole('balancer', inStatus)];
}

/** Returns the annotations of a load balancer whose whole value is a list of IP addresses, which is how they request one. */
export function addressAnnotations(object: KubeObject): readonly { key: string; value: string }[] {
  const isBalancer = kindOf(object) === 'Gateway.gateway.networking.k8s.io' || isLoadBalancer(object);
  const isIp = (text: string): boolean => /^[\da-f.:]+$/i.test(text) && ipsIn(text.toLowerCase()).length > 0;
  return Object.entries((isBalancer && object.metadata.annotations) || {}).flatMap(([key, list]) => {
    const values = list.trim().split(/\s*,\s*/);
    return values.every(isIp) ? values.map((value) => ({ key, value })) : [];
  });
}

/** Returns the addresses that these objects have or request. One that is assigned counts as that. */
export const addressesOf = (objects: readonly KubeObject[]): Addresses =>
  new Map([
    ...objects.flatMap((object) =>
      withRole('requested', [
        ...addressAnnotations(object).map(({ value }) => value),
        ...(kindOf(object) === 'Service' ? arrayAt(object, 'spec', 'externalIPs') : []),
        kindOf(object) === 'Service' && textAt(object, 'spec', 'loadBalancerIP'),
      ]),
    ),
    ...objects.flatMap(assignedAddresses),
  ]);

export interface AddressUse {
  readonly address: string;
  readonly role: string;
  readonly user: KubeObject;
  readonly field: string;
}

/** A restore keeps these or reports them as dropped choices. */
const OWN_ADDRESS = /^spec\.(clusterIP|loadBalancerIP)/;

/** @param roleOf returns undefined for an address that is not the source's */
export function addressUses(
  user: KubeObject,
  roleOf: (address: string) => string | undefined,
): readonly AddressUse[] {
  if (isHelmRecord(user)) return [];
  const uses: AddressUse[] = [];
  forEachText(user, (text, path) => {
    for (const address of addressesIn(text)) {
      const role = roleOf(address);
      // A scenario's author chooses its DNS targets, and could use them to guess the content of a Secret.
      if (role === undefined || (role === 'dns' && user.kind === 'Secret')) continue;
      const field = pathText(path);
      if (kindOf(user) !== 'Service' || !OWN_ADDRESS.test(field)) uses.push({ address, role, user, field });
    }
  });
  return uses;
}

/** Returns the uses of the source's addresses, except those that a transform has set or mapped to itself. */
export function remainingUses(
  restored: readonly KubeObject[],
  source: Addresses,
  transforms: readonly TransformSpec[],
): readonly AddressUse[] {
  if (source.size === 0) return [];
  const confirmed = new Set(
    transforms
      .flatMap(({ text = [] }) => text.filter(({ from, to }) => from === to))
      .flatMap(({ to }) => addressesIn(to)),
  );
  const set = new Set(
    transforms
      .flatMap(({ text = [], patch = [] }) => [
        ...text.map(({ to }) => to),
        ...patch.map(({ value }) => value),
      ])
      .flatMap((value) => addressesIn(value ?? '')),
  );
  return restored
    .flatMap((object) => addressUses(object, (address) => source.get(address)))
    .filter(({ address, role }) => !confirmed.has(address) && !(role === 'requested' && set.has(address)));
}

/** Returns one note for each address, and one for each Secret. */
export function describeAddressUses(
  uses: readonly AddressUse[],
  { source, recovery }: { readonly source: string; readonly recovery: string },
): readonly MissingDependency[] {
  const isHidden = ({ user }: AddressUse): boolean => user.kind === 'Secret';
  const subjectOf = (use: AddressUse): string => (isHidden(use) ? objectKey(use.user) : use.address);
  return alike(uses, (use) => [subjectOf(use)]).map((same) => {
    const [first] = same;
    const role = Object.entries(ROLES).find(([key]) => key === first.role)?.[1] ?? 'an address';
    const places = same.map((use) => (isHidden(use) ? use.field : `${objectKey(use.user)} (${use.field})`));
    const where = firstFew([...new Set(places)], 5);
    return {
      object: subjectOf(first),
      message: isHidden(first)
        ? `an address of ${source} remains in ${where}`
        : `it is ${role} in ${source}, and remains in ${where}`,
      remedy: `if it also works from ${recovery}, map it to itself with text in spec.replication.transforms; otherwise replace it there with ${isHidden(first) ? 'a patch' : 'text'}`,
    };
  });
}
