/**
 * What a region's `spec.access` grants to the scenarios of one namespace. Teams write their own scenarios, so the
 * region's owner, not the scenario's author, decides what they can reach. Every check of access asks here. Pure.
 */

import type { ReceiverEntry, StoreEntry } from '../../../api/allowlists.ts';
import { at } from '../../../api/fields.ts';
import type { ObjectRef } from '../../../api/object.ts';
import { type AccessRule, access as accessSchema } from '../../../api/v1alpha1/access.ts';
import type { StoreSpec } from '../../../api/v1alpha1/dr-scenario-store.ts';
import type { EgressEntry } from '../../../api/v1alpha1/dr-scenario-verification.ts';
import type { Denial } from '../../base/denial.ts';
import { matchesWildcard } from '../../base/wildcard.ts';
import { fullDrTestNamespace } from '../scenario/test-namespace.ts';

/** The `spec.access` rules of a RegionHealth, or undefined if the field is not set. */
export type RegionAccess = readonly AccessRule[] | undefined;

/** Rules that cannot be read allow nothing. @param spec of a RegionHealth */
export function writtenRules(spec: unknown): RegionAccess {
  const written = at(spec, 'access');
  return written === undefined ? undefined : (accessSchema.safeParse(written).data ?? []);
}

/** Installation-wide settings that apply to all regions and scenarios. */
export interface AccessPolicy {
  /** The namespaces, as patterns, whose scenarios may use a region without `spec.access`. */
  readonly administrators: readonly string[];
  /** If true, a region without `spec.access` denies their scenarios too. */
  readonly isClosed: boolean;
  /** The installation's store, which every scenario that its regions admit may use. */
  readonly store?: StoreSpec | undefined;
  /** The allowed directories and buckets, including everything below them. Undefined allows any, except to tenants. */
  readonly stores: readonly StoreEntry[] | undefined;
  /** The addresses that scenarios may make the operator call. Undefined allows any, but only to administrators. */
  readonly receivers?: readonly ReceiverEntry[] | undefined;
  /** If true, a scenario's recovery region may be the one in which the operator runs. */
  readonly allowsRecoveryRegion?: boolean;
  /** Whether it may run in either of a scenario's regions. */
  readonly allowsSourceRegion?: boolean;
}

export const OPEN_TO_ALL: AccessPolicy = { administrators: ['*'], isClosed: false, stores: undefined };

export const DEFAULT_ADMINISTRATORS: readonly string[] = ['dr'];

export interface Requester {
  readonly namespace: string;
  readonly policy: AccessPolicy;
}

export const isAdministrator = ({ namespace, policy }: Requester): boolean =>
  covers(policy.administrators, namespace);

export interface Grant {
  readonly region: string;
  readonly namespace: string;
  /** Only the rules that apply to it. */
  readonly rules: readonly AccessRule[];
  /** Set if the region has no `spec.access`: the namespaces to which it is open. */
  readonly openTo?: readonly string[];
  /** Set for a DR test, which also has the namespaces that it creates. */
  readonly drTestId?: string | undefined;
}

/** @returns undefined if the region is open to the scenario */
export function grantIn(region: string, access: RegionAccess, requester: Requester): Grant | undefined {
  const { namespace, policy } = requester;
  if (access === undefined && !policy.isClosed)
    return isAdministrator(requester)
      ? undefined
      : { region, namespace, rules: [], openTo: policy.administrators };
  const rules = (access ?? []).filter(({ scenariosIn }) => covers(scenariosIn, namespace));
  return { region, namespace, rules };
}

/** Whether a namespace may use the installation at all. @param grants its grant in each region */
export const isAdmitted = (requester: Requester, grants: readonly (Grant | undefined)[]): boolean =>
  isAdministrator(requester) || grants.some((grant) => grant === undefined || grant.rules.length > 0);

/** One action in a region. */
export interface Permission {
  /** Completes "does not allow scenarios in team-shop to …". */
  readonly what: string;
  readonly isGranted: (rule: AccessRule) => boolean;
  /** The rule fields that would grant it. */
  readonly missing: Partial<Omit<AccessRule, 'scenariosIn'>>;
}

export const allows = (grant: Grant | undefined, { isGranted }: Permission): boolean =>
  grant === undefined || grant.rules.some(isGranted);

/** @returns what is denied and the rule that would allow it, or undefined if everything is allowed */
export function denialOf(grant: Grant | undefined, ...wanted: readonly Permission[]): Denial | undefined {
  const denied = wanted.filter((permission) => !allows(grant, permission));
  if (grant === undefined || denied.length === 0) return undefined;
  const fields = Map.groupBy(
    denied.flatMap(({ missing }) => Object.entries(missing)),
    ([field]) => field,
  );
  const rule = [...fields].map(([field, entries]) => {
    const values = [...new Set(entries.flatMap(([, value]) => (Array.isArray(value) ? value : [])))];
    return `${field}: ${values.length === 0 ? 'true' : `[${values.map(asYaml).join(', ')}]`}`;
  });
  const actions = [...new Set(denied.map(({ what }) => what))].join(' or ');
  return {
    cause: `RegionHealth ${grant.region} does not allow scenarios in ${grant.namespace} to ${actions}`,
    remedy: remedyOf(grant, `{ scenariosIn: [${grant.namespace}], ${rule.join(', ')} }`),
  };
}

/** A region's first rule also applies to the administrators, who would lose the region without one of their own. */
export function remedyOf({ openTo }: Grant, rule: string): string {
  if (openTo === undefined) return `the region's owner can add ${rule} to its spec.access`;
  const administrators = openTo.map(asYaml).join(', ');
  return (
    `use one of the namespaces in the chart value access.administrators (${administrators}), or have the region's owner set its spec.access to ` +
    `[${rule}, { scenariosIn: [${administrators}], namespaces: ["*"], into: ["*"], hooks: true, patches: true, replicators: true }]`
  );
}

const asYaml = (text: string): string => (text.startsWith('*') ? `"${text}"` : text);

export const describeDenial = ({ cause, remedy }: Denial): string => `${cause}: ${remedy}`;

export const covers = (patterns: readonly string[], name: string): boolean =>
  patterns.some((pattern) => matchesWildcard(pattern, name));

const coversRegion = ({ namespaces, into }: AccessRule): boolean =>
  namespaces.includes('*') || into.includes('*');

/**
 * Whether the scenario is limited to some of the region's namespaces. One that has all of them can reach the Secrets
 * of Antipode's own Pods, so there is nothing to keep from it.
 */
export const isTenant = (grant: Grant | undefined): grant is Grant =>
  grant !== undefined && !grant.rules.some(coversRegion);

/** `namespaces` in the region that is read, `into` in the region that is written. */
export type Direction = 'namespaces' | 'into';

export const toUse = (name: string, field: Direction): Permission => ({
  what: `${field === 'into' ? 'restore into' : 'protect'} the namespace ${name}`,
  isGranted: (rule) => covers(rule[field], name),
  missing: { [field]: [name] },
});

export const toRunHooks = (name: string, field: Direction): Permission => ({
  what: `run hooks in the namespace ${name}`,
  isGranted: (rule) => rule.hooks && covers(rule[field], name),
  missing: { [field]: [name], hooks: true },
});

/** @param name undefined for a replicator that runs in no namespace of the application */
export const toReplicate = (name: string | undefined, field: Direction): Permission => ({
  what: name === undefined ? 'use replicators' : `use replicators in the namespace ${name}`,
  isGranted: (rule) => rule.replicators === true && (name === undefined || covers(rule[field], name)),
  missing: { ...(name !== undefined && { [field]: [name] }), replicators: true },
});

/** Patches can modify cluster-scoped objects and create Pods that the source cluster would not admit. */
export const TO_PATCH: Permission = {
  what: 'patch objects with transforms',
  isGranted: (rule) => rule.patches,
  missing: { patches: true },
};

/** For a cluster-scoped object that does not belong with the scenario's namespaces. */
export const toUseShared = (key: string, field: Direction): Permission => ({
  what: `${field === 'into' ? 'write' : 'copy'} ${key}`,
  isGranted: (rule) => rule.patches || rule[field].includes('*'),
  missing: { patches: true },
});

export const toPublish = (hostname: string): Permission => ({
  what: `publish the DNS record ${hostname}`,
  isGranted: (rule) => (rule.hostnames === undefined ? coversRegion(rule) : covers(rule.hostnames, hostname)),
  missing: { hostnames: [hostname] },
});

/** @param destination a host name, a Service as `namespace/name`, or an address range */
export const toReachFromTest = (destination: string): Permission => ({
  what: `reach ${destination} from a DR test`,
  isGranted: (rule) =>
    rule.testEgress?.some((pattern) => coversDestination(pattern, destination)) ?? coversRegion(rule),
  missing: { testEgress: [destination] },
});

function coversDestination(pattern: string, destination: string): boolean {
  if (pattern === '*' || pattern === destination) return true;
  // A wildcard cannot bound a range: `10.*` would match 10.0.0.0/1.
  const isRange = /[.:].*\//.test(destination);
  return (
    !isRange && pattern.includes('/') === destination.includes('/') && matchesWildcard(pattern, destination)
  );
}

type Named = Pick<ObjectRef, 'namespace' | 'name'>;

const coversObject = (patterns: readonly string[], { namespace = '', name }: Named): boolean =>
  patterns.some((pattern) =>
    matchesWildcard(pattern, pattern.includes('/') ? `${namespace}/${name}` : namespace),
  );

export const toPointAt = (frontend: Named): Permission => ({
  what: `point DNS records to ${frontend.namespace}/${frontend.name}`,
  isGranted: ({ namespaces, into, frontends = [] }) =>
    coversObject([...namespaces, ...into, ...frontends], frontend),
  missing: { frontends: [`${frontend.namespace}/${frontend.name}`] },
});

export const toSuspend = (deployer: Named): Permission => ({
  what: `suspend ${deployer.namespace}/${deployer.name}`,
  isGranted: ({ into, deployers = [] }) => coversObject([...into, ...deployers], deployer),
  missing: { deployers: [`${deployer.namespace}/${deployer.name}`] },
});

/** Returns what a region's rules grant in the objective cluster, where its namespaces mean nothing. */
export const deployersOnly = ({ region, namespace, rules }: Grant): Grant => ({
  region,
  namespace,
  rules: rules.map(({ scenariosIn, deployers = [] }) => ({
    scenariosIn,
    deployers,
    namespaces: [],
    into: [],
    hooks: false,
    patches: false,
  })),
});

export const isTestNamespace = ({ drTestId }: Grant, name: string): boolean =>
  drTestId !== undefined && `${name}-`.startsWith(fullDrTestNamespace(drTestId, ''));

export const mayWriteIn = (grant: Grant, name: string): boolean =>
  allows(grant, toUse(name, 'into')) || isTestNamespace(grant, name);

export const mayReadIn = (grant: Grant, name: string): boolean =>
  allows(grant, toUse(name, 'namespaces')) || mayWriteIn(grant, name);

/** The grants of the region that objects come from, and of the one that they go to. */
export interface Passage {
  readonly source: Grant | undefined;
  readonly target: Grant | undefined;
}

export const destinationOf = ({ service, host, cidr }: EgressEntry): string => service ?? host ?? cidr ?? '';
