/**
 * This file decides what the owner of a region lets scenarios do there, by the namespace that
 * they are in. In a company teams write their own scenarios; what these can reach is then for
 * the owner of the region to say, not for whoever writes one.
 */
import { normalize } from 'node:path/posix';
import type { AccessRule } from '../api/v1alpha1/access.ts';
import type { DRScenarioSpec } from '../api/v1alpha1/dr-scenario.ts';
import type { StoreSpec } from '../api/v1alpha1/dr-scenario-store.ts';
import { renaming } from './renaming.ts';
import { fits } from './wildcard.ts';

/** A RegionHealth has these rules; they are undefined when its owner has said nothing. */
export type RegionAccess = readonly AccessRule[] | undefined;

/** Whoever installed the operator has decided this for all regions and scenarios. */
export interface AccessPolicy {
  /** A region whose owner has said nothing lets nobody in. Otherwise it is open to every scenario. */
  readonly isClosed: boolean;
  /** Scenarios may name these directories and buckets as their store, with all below them; undefined: any. */
  readonly stores: readonly string[] | undefined;
}

export const OPEN_TO_ALL: AccessPolicy = { isClosed: false, stores: undefined };

export interface AccessFacts {
  /** The scenario is in this namespace. */
  readonly namespace: string;
  readonly source: RegionAccess;
  readonly recovery: RegionAccess;
  readonly policy: AccessPolicy;
}

/** A scenario would do this one thing in a region. */
interface AccessRequest {
  /** This completes "does not let scenarios of team-shop …". */
  readonly what: string;
  readonly isGranted: (rule: AccessRule) => boolean;
  /** The owner of the region would add this for it. */
  readonly missing: string;
}

/** Says why a spec may not come or stay in force, with the rules that are missing; undefined when it may. */
export function accessProblem(
  spec: DRScenarioSpec,
  { namespace, source, recovery, policy }: AccessFacts,
): string | undefined {
  const byDefault = policy.isClosed ? [] : undefined;
  const renamed = renaming(spec);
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
    ]),
    problemIn(spec.recovery.region, namespace, recovery ?? byDefault, [
      ...spec.resources.namespaces.map((name) => namespaceRequest(renamed(name), 'into')),
      ...hookRequests(true, renamed, 'into'),
      ...(isPatching ? [PATCH] : []),
    ]),
    storeProblem(spec.replication.store, policy.stores),
  ].filter((problem) => problem !== undefined);
  return problems.length === 0 ? undefined : problems.join('; ');
}

/** Says why a scenario may not end Pods in these namespaces of a region: whoever may restore into them may. */
export function closingProblem(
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
  const refused = new Map(
    requests
      .filter((request) => !rules.some(request.isGranted))
      .map((request) => [request.what, request.missing]),
  );
  if (refused.size === 0) return undefined;
  const rule = [`scenariosIn: [${namespace}]`, ...new Set(refused.values())].join(', ');
  return `RegionHealth ${region} does not let scenarios of ${namespace} ${[...refused.keys()].join(' or ')}: whoever owns the region can add { ${rule} } to its spec.access`;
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

/** Patches reach what the whole cluster shares, and can make Pods that the source would not let in. */
const PATCH: AccessRequest = {
  what: 'patch objects by transforms',
  isGranted: (rule) => rule.patches,
  missing: 'patches: true',
};

const covers = (patterns: readonly string[], name: string): boolean =>
  patterns.some((pattern) => fits(pattern, name));

/** A scenario that names none is given the operator's own, which is always allowed. */
function storeProblem(store: StoreSpec, allowed: AccessPolicy['stores']): string | undefined {
  const place = placeText(store);
  if (place === undefined || allowed === undefined) return undefined;
  if (allowed.some((one) => `${place}/`.startsWith(one.endsWith('/') ? one : `${one}/`))) return undefined;
  const known = allowed.length === 0 ? "none but the operator's own" : allowed.join(', ');
  return `spec.replication.store is ${place}, which the installation of Antipode does not let scenarios name (it does: ${known}): choose another, or have it added to access.stores of the chart`;
}

/**
 * Returns `/points/shop`, `s3://bucket/folder`, or with the server's own address
 * `https://s3.example.com/bucket/folder`.
 */
function placeText({ filesystem, s3 }: StoreSpec): string | undefined {
  if (s3 === undefined) return filesystem && normalize(filesystem.path).replace(/(?<=.)\/$/, '');
  return [s3.endpoint ?? 's3:/', s3.bucket, ...(s3.prefix === undefined ? [] : [s3.prefix])].join('/');
}
