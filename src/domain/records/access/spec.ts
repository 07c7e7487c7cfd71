/**
 * Checks a spec against the access rules, so that its author learns of a missing rule before anything runs. The same
 * rules are enforced again on each object (objects.ts) and each request (requests.ts). Pure.
 */

import type { AccessRule } from '../../../api/v1alpha1/access.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { CheckSpec } from '../../../api/v1alpha1/dr-scenario-verification.ts';
import { isRestoreHook } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { frontendOf } from '../../graph/dns/desired.ts';
import { namespaceMapper } from '../../objects/namespace-mapping.ts';
import { replicatorNamespace, replicatorsOf } from '../scenario/replicator-subjects.ts';
import {
  type Direction,
  denialOf,
  describeDenial,
  destinationOf,
  type Grant,
  grantIn,
  isAdministrator,
  isTenant,
  type Permission,
  type RegionAccess,
  type Requester,
  TO_PATCH,
  toPointAt,
  toPublish,
  toReachFromTest,
  toReplicate,
  toRunHooks,
  toUse,
  toUseShared,
} from './grant.ts';
import { dnsAddressProblem } from './receivers.ts';
import { bucketProblems, storeProblem } from './stores.ts';

export interface AccessFacts extends Requester {
  readonly source: RegionAccess;
  readonly recovery: RegionAccess;
  /** Whether any region of the installation treats the scenario as a tenant. Default: only these two are asked. */
  readonly isTenantAnywhere?: boolean;
}

/** Returns why a spec is not allowed, with the missing rules, or undefined if it is allowed. */
export function accessProblem(spec: DRScenarioSpec, facts: AccessFacts): string | undefined {
  const source = grantIn(spec.source.region, facts.source, facts);
  const recovery = grantIn(spec.recovery.region, facts.recovery, facts);
  const user = {
    ...facts,
    isTenant: facts.isTenantAnywhere === true || isTenant(source) || isTenant(recovery),
  };
  const wanted = wantedBy(spec);
  const problems = [
    problemIn(source, wanted.source.length === 0 ? [TO_ENTER] : wanted.source),
    problemIn(recovery, wanted.recovery),
    storeProblem(spec.replication.store, user, spec.replication.volumes.mover?.credentialsSecret),
    ...replicatorsOf(spec).flatMap((replicator) => bucketProblems(replicator, user)),
    user.isTenant || !isAdministrator(user) ? dnsAddressProblem(spec.dns, user) : undefined,
  ].filter((problem) => problem !== undefined);
  return problems.length === 0 ? undefined : problems.join('; ');
}

/** A draft that selects nothing yet would still read the region. */
const TO_ENTER: Permission = {
  what: 'use it',
  isGranted: () => true,
  missing: { namespaces: ['NAMESPACE'] },
};

function wantedBy(spec: DRScenarioSpec): Record<'source' | 'recovery', readonly Permission[]> {
  const renamed = namespaceMapper(spec);
  return {
    source: permissionsOf(spec, 'namespaces', (name) => name),
    recovery: [
      ...permissionsOf(spec, 'into', renamed),
      ...spec.verification.checks
        .filter(({ beforeDNS }) => beforeDNS === true)
        .map((check) => toRunCheck(renamed(namespaceOfCheck(check)))),
      ...(spec.verification.allowEgress ?? []).map(destinationOf).map(toReachFromTest),
      ...(spec.replication.transforms.some(({ patch }) => patch !== undefined) ? [TO_PATCH] : []),
    ],
  };
}

/** The narrowest rule with which these scenarios can use one of their regions, also once they have failed over. */
export function neededRule(
  namespace: string,
  specs: readonly DRScenarioSpec[],
  side: 'source' | 'recovery',
): AccessRule {
  const wanted = specs.map(wantedBy);
  const here = wanted.flatMap((one) => one[side]).map(({ missing }) => missing);
  const anywhere = wanted
    .flatMap(({ source, recovery }) => [...source, ...recovery])
    .map(({ missing }) => missing);
  const namespaces = [...new Set(here.flatMap(({ namespaces: read = [], into = [] }) => [...read, ...into]))];
  const has = (field: 'hooks' | 'patches' | 'replicators'): boolean =>
    anywhere.some((one) => one[field] === true);
  const lists = (['hostnames', 'frontends', 'testEgress'] as const)
    .map((field) => [field, [...new Set(here.flatMap((one) => one[field] ?? []))]] as const)
    .filter(([, values]) => values.length > 0);
  return {
    scenariosIn: [namespace],
    namespaces,
    into: [...namespaces],
    hooks: has('hooks'),
    patches: has('patches'),
    ...(has('replicators') && { replicators: true }),
    ...Object.fromEntries(lists),
  };
}

/** Returns why a scenario may not fence these namespaces. Permission to restore into a namespace includes fencing it. */
export const fenceAccessProblem = (
  { region, namespaces }: { readonly region: string; readonly namespaces: readonly string[] },
  access: RegionAccess,
  requester: Requester,
): string | undefined =>
  problemIn(
    grantIn(region, access, requester),
    namespaces.map((name) => toUse(name, 'into')),
  );

function problemIn(grant: Grant | undefined, wanted: readonly Permission[]): string | undefined {
  const denial = denialOf(grant, ...wanted);
  return denial && describeDenial(denial);
}

/** @param nameOf gives a namespace's name in the region */
function permissionsOf(
  spec: DRScenarioSpec,
  field: Direction,
  nameOf: (name: string) => string,
): readonly Permission[] {
  const isTarget = field === 'into';
  return [
    ...spec.resources.namespaces.map((name) => toUse(nameOf(name), field)),
    ...(spec.resources.include ?? [])
      .filter((name) => name.split('/').length === 2)
      .map((name) => toUseShared(name, field)),
    ...spec.replication.hooks
      .filter((hook) => isRestoreHook(hook) === isTarget)
      .map(({ namespace }) => toRunHooks(nameOf(namespace), field)),
    ...replicatorsOf(spec).map((replicator) => {
      const namespace = replicatorNamespace(replicator, spec);
      return toReplicate(namespace && nameOf(namespace), field);
    }),
    ...(spec.replication.volumes.drivers ?? []).flatMap(({ cloneStorageClass }) =>
      cloneStorageClass === undefined ? [] : [toCloneWith(cloneStorageClass, field)],
    ),
    ...spec.dns.records.flatMap(({ hostname, source, recovery }) => {
      const frontend = frontendOf(isTarget ? recovery : source);
      return [toPublish(hostname), ...(frontend === undefined ? [] : [toPointAt(frontend)])];
    }),
  ];
}

/** Clones are created in the mover's namespace, where the quotas that keep a team from a class do not apply. */
const toCloneWith = (storageClass: string, field: Direction): Permission => ({
  ...toUseShared(storageClass, field),
  what: `create clones with the StorageClass ${storageClass}`,
});

/** A check with `beforeDNS` runs against production, so it needs the same permission as a hook. */
const toRunCheck = (name: string): Permission => ({
  ...toRunHooks(name, 'into'),
  what: `run checks with beforeDNS in the namespace ${name}`,
});

export const namespaceOfCheck = ({ http, exec, job }: CheckSpec): string =>
  exec?.namespace ?? (http?.service ?? job?.fromCronJob)?.split('/')[0] ?? '';
