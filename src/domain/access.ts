/**
 * Enforces a region's `spec.access` rules, which limit what scenarios may do there based on the namespace they are in.
 * Teams write their own scenarios, so the region's owner, not the scenario's author, decides what they can reach.
 */

import { normalize } from 'node:path/posix';
import type { AccessRule } from '../api/v1alpha1/access.ts';
import type { DRScenarioSpec } from '../api/v1alpha1/dr-scenario.ts';
import type { StoreSpec } from '../api/v1alpha1/dr-scenario-store.ts';
import { namespaceMapper } from './namespace-mapping.ts';
import { replicatorNamespace, replicatorsOf } from './replicators/subjects.ts';
import { bucketUrl } from './store-url.ts';
import { matchesWildcard } from './wildcard.ts';

/** The `spec.access` rules of a RegionHealth, or undefined if the field is not set. */
export type RegionAccess = readonly AccessRule[] | undefined;

/** Installation-wide settings that apply to all regions and scenarios. */
export interface AccessPolicy {
  /** If true, a region without `spec.access` denies all scenarios. Otherwise it allows all. */
  readonly isClosed: boolean;
  /** The directories and buckets, including everything below them, allowed as stores. Undefined allows any. */
  readonly stores: readonly string[] | undefined;
  /** If true, a scenario's recovery region may be the one in which the operator runs. */
  readonly allowsRecoveryRegion?: boolean;
}

export const OPEN_TO_ALL: AccessPolicy = { isClosed: false, stores: undefined };

export interface AccessFacts {
  /** The scenario's namespace. */
  readonly namespace: string;
  readonly source: RegionAccess;
  readonly recovery: RegionAccess;
  readonly policy: AccessPolicy;
}

/** One action that a scenario would perform in a region. */
interface AccessRequest {
  /** Completes "does not allow scenarios in team-shop to …". */
  readonly what: string;
  readonly isGranted: (rule: AccessRule) => boolean;
  /** The rule fields that would grant it. */
  readonly missing: string;
}

/** Returns why a spec is not allowed, with the missing rules, or undefined if it is allowed. */
export function accessProblem(
  spec: DRScenarioSpec,
  { namespace, source, recovery, policy }: AccessFacts,
): string | undefined {
  const byDefault = policy.isClosed ? [] : undefined;
  const renamed = namespaceMapper(spec);
  const { hooks, transforms } = spec.replication;
  const hookRequests = (
    isAfterRestore: boolean,
    nameOf: (name: string) => string,
    field: 'namespaces' | 'into',
  ) =>
    hooks
      .filter(({ when }) => (when === 'AfterRestore') === isAfterRestore)
      .map((hook) => hookRequest(nameOf(hook.namespace), field));
  const isPatching = transforms.some(({ patch }) => patch !== undefined);
  const problems = [
    problemIn(spec.source.region, namespace, source ?? byDefault, [
      ...spec.resources.namespaces.map((name) => namespaceRequest(name, 'namespaces')),
      ...hookRequests(false, (name) => name, 'namespaces'),
      ...replicatorRequests(spec, (name) => name, 'namespaces'),
    ]),
    problemIn(spec.recovery.region, namespace, recovery ?? byDefault, [
      ...spec.resources.namespaces.map((name) => namespaceRequest(renamed(name), 'into')),
      ...hookRequests(true, renamed, 'into'),
      ...replicatorRequests(spec, renamed, 'into'),
      ...spec.verification.checks
        .filter(({ beforeDNS }) => beforeDNS === true)
        .map((check) => checkRequest(renamed(namespaceOfCheck(check)))),
      ...(isPatching ? [PATCH] : []),
    ]),
    storeProblem(spec.replication.store, policy.stores),
    ...replicatorsOf(spec).flatMap(({ name, bucket }) =>
      (['source', 'recovery'] as const).map(
        (side) =>
          bucket && storeProblem({ s3: bucket[side] }, policy.stores, `replicators[${name}].bucket.${side}`),
      ),
    ),
  ].filter((problem) => problem !== undefined);
  return problems.length === 0 ? undefined : problems.join('; ');
}

/** Returns why a scenario may not fence these namespaces. Permission to restore into a namespace includes fencing it. */
export function fenceAccessProblem(
  { region, namespaces }: { readonly region: string; readonly namespaces: readonly string[] },
  access: RegionAccess,
  { namespace, policy }: Pick<AccessFacts, 'namespace' | 'policy'>,
): string | undefined {
  const requests = namespaces.map((name) => namespaceRequest(name, 'into'));
  return problemIn(region, namespace, access ?? (policy.isClosed ? [] : undefined), requests);
}

function problemIn(
  region: string,
  namespace: string,
  access: RegionAccess,
  requests: readonly AccessRequest[],
): string | undefined {
  if (access === undefined) return undefined;
  const rules = access.filter(({ scenariosIn }) => covers(scenariosIn, namespace));
  const denied = new Map(
    requests
      .filter((request) => !rules.some(request.isGranted))
      .map((request) => [request.what, request.missing]),
  );
  if (denied.size === 0) return undefined;
  const rule = [`scenariosIn: [${namespace}]`, ...new Set(denied.values())].join(', ');
  return `RegionHealth ${region} does not allow scenarios in ${namespace} to ${[...denied.keys()].join(' or ')}: the region's owner can add { ${rule} } to its spec.access`;
}

const namespaceRequest = (name: string, field: 'namespaces' | 'into'): AccessRequest => ({
  what: `${field === 'into' ? 'restore into' : 'protect'} the namespace ${name}`,
  isGranted: (rule) => covers(rule[field], name),
  missing: `${field}: [${name}]`,
});

const hookRequest = (name: string, field: 'namespaces' | 'into'): AccessRequest => ({
  what: `run hooks in the namespace ${name}`,
  isGranted: (rule) => rule.hooks && covers(rule[field], name),
  missing: `${field}: [${name}], hooks: true`,
});

const replicatorRequests = (
  spec: DRScenarioSpec,
  nameOf: (name: string) => string,
  field: 'namespaces' | 'into',
): readonly AccessRequest[] =>
  replicatorsOf(spec).map((replicator) => {
    const namespace = replicatorNamespace(replicator, spec);
    if (namespace === undefined)
      return {
        what: 'use replicators',
        isGranted: (rule) => rule.replicators === true,
        missing: 'replicators: true',
      };
    const name = nameOf(namespace);
    return {
      what: `use replicators in the namespace ${name}`,
      isGranted: (rule) => rule.replicators === true && covers(rule[field], name),
      missing: `${field}: [${name}], replicators: true`,
    };
  });

/** A check with `beforeDNS` runs against production, so it needs the same permission as a hook. */
const checkRequest = (name: string): AccessRequest => ({
  ...hookRequest(name, 'into'),
  what: `run checks with beforeDNS in the namespace ${name}`,
});

const namespaceOfCheck = ({ http, exec, job }: DRScenarioSpec['verification']['checks'][number]): string =>
  exec?.namespace ?? (http?.service ?? job?.fromCronJob)?.split('/')[0] ?? '';

/** Patches can modify cluster-scoped objects and create Pods that the source cluster would not admit. */
const PATCH: AccessRequest = {
  what: 'patch objects with transforms',
  isGranted: (rule) => rule.patches,
  missing: 'patches: true',
};

const covers = (patterns: readonly string[], name: string): boolean =>
  patterns.some((pattern) => matchesWildcard(pattern, name));

/** A scenario without a store uses the operator's default store, which is always allowed. */
function storeProblem(
  store: StoreSpec,
  allowed: AccessPolicy['stores'],
  field = 'store',
): string | undefined {
  const location = storeLocation(store);
  if (location === undefined || allowed === undefined) return undefined;
  if (allowed.some((prefix) => `${location}/`.startsWith(prefix.endsWith('/') ? prefix : `${prefix}/`)))
    return undefined;
  const known = allowed.length === 0 ? "only the operator's default store" : allowed.join(', ');
  return `spec.replication.${field} is ${location}, which this Antipode installation does not allow (allowed: ${known}): choose another store, or have it added to the chart value access.stores`;
}

const storeLocation = (store: StoreSpec): string | undefined =>
  bucketUrl(store) ?? (store.filesystem && normalize(store.filesystem.path).replace(/(?<=.)\/$/, ''));
