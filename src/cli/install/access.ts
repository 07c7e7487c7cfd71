/** Decides who may use the regions after `install`. Nobody gets more than they had, or than their recovered scenarios use. Pure. */

import { z } from 'zod';
import { scopedReceiver, scopedStore } from '../../api/allowlists.ts';
import { at, type Fields, textsAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import type { AccessRule } from '../../api/v1alpha1/access.ts';
import {
  type AccessPolicy,
  covers,
  DEFAULT_ADMINISTRATORS,
  grantIn,
  isTenant,
  OPEN_TO_ALL,
  writtenRules,
} from '../../domain/records/access/grant.ts';
import { neededRule } from '../../domain/records/access/spec.ts';
import { accessPolicyOf } from '../../operator/options.ts';
import type { Successor } from '../emergency/journal.ts';
import { InstallError } from './error.ts';
import type { InstalledRelease } from './releases.ts';
import { compareVersions, mergeValues } from './values.ts';

const listed = (values: Fields): readonly string[] =>
  at(values, 'access', 'administrators') === undefined
    ? DEFAULT_ADMINISTRATORS
    : textsAt(values, 'access', 'administrators');

interface Operator {
  readonly namespace: string;
  readonly values: Fields;
}

const isClosed = (values: Fields): boolean => at(values, 'access', 'closed') === true;

/** The operator's policy with these values. The chart passes no flag for an empty list. */
export function policyOf({ namespace, values }: Operator): AccessPolicy {
  const list = <Entry>(name: string, scoped: z.ZodType<Entry>) =>
    z
      .array(z.union([z.string(), scoped]))
      .nonempty()
      .safeParse(at(values, 'access', name)).data;
  const lists = { stores: list('stores', scopedStore), receivers: list('receivers', scopedReceiver) };
  return accessPolicyOf({ namespace, administrators: listed(values), isClosed: isClosed(values), ...lists });
}

export interface Users {
  readonly installed: Pick<InstalledRelease, 'version'> | undefined;
  /** From --namespace. */
  readonly namespace: string;
  readonly registered: readonly KubeObject[];
  /** The scenarios and policies. */
  readonly users: readonly KubeObject[];
}

/**
 * Up to 0.5.0, a namespace that no rule limited had all that an administrator's has. Later, a scenario that a team has
 * created without access must not gain it from a repeated command.
 * @returns the operator's values
 * @throws InstallError
 */
export function withAdministrators(operator: Operator, facts: Users): Fields {
  const { values } = operator;
  if (at(values, 'access', 'administrators') !== undefined) return values;
  const { installed, namespace } = facts;
  const wasOpen =
    installed !== undefined && compareVersions(installed.version, '0.6.0') < 0 && !isClosed(values);
  const isNew = (one: string): boolean => !covers(policyOf(operator).administrators, one);
  const added = wasOpen ? unlimited(facts, isNew) : installed === undefined ? [namespace].filter(isNew) : [];
  return added.length === 0
    ? values
    : mergeValues(values, { access: { administrators: [...listed(values), ...added] } });
}

function unlimited(
  { namespace, registered, users }: Users,
  isNew: (one: string) => boolean,
): readonly string[] {
  const open = registered
    .filter((one) => writtenRules(one['spec']) === undefined)
    .map(({ metadata }) => metadata.name);
  const isLimited = (one: string): boolean =>
    registered.some(({ metadata, spec }) =>
      isTenant(grantIn(metadata.name, writtenRules(spec), { namespace: one, policy: OPEN_TO_ALL })),
    );
  const others = users.filter(({ metadata }) => isNew(metadata.namespace ?? ''));
  for (const { kind, metadata, spec } of others) {
    const region = open.find((name) =>
      ['source', 'recovery'].some((side) => at(spec, side, 'region') === name),
    );
    if (region !== undefined && isLimited(metadata.namespace ?? ''))
      throw new InstallError(
        `${kind} ${metadata.namespace}/${metadata.name} would lose the region ${region}, which has no access rules. Other regions limit that namespace, so it does not become an administrator's: first set spec.access of ${region}, or pass --set 'objective:access.administrators=["dr"]' with the namespaces that you choose`,
      );
  }
  return [...new Set([namespace, ...others.map(({ metadata }) => metadata.namespace ?? '')])]
    .filter((one) => isNew(one) && !isLimited(one))
    .toSorted();
}

/** @returns the rules of a new region, or undefined if it needs none */
export function rulesFor(
  side: 'source' | 'recovery',
  operator: Operator,
  recovered: readonly Successor[],
): readonly AccessRule[] | undefined {
  const { administrators } = policyOf(operator);
  const teams = Map.groupBy(
    recovered.filter(({ namespace }) => !covers(administrators, namespace)),
    ({ namespace }) => namespace,
  );
  if (teams.size === 0 && !isClosed(operator.values)) return undefined;
  const specOf = ({ spec }: Successor) => spec;
  const everything = { namespaces: ['*'], into: ['*'], hooks: true, patches: true, replicators: true };
  return [
    { scenariosIn: [...administrators], ...everything },
    ...[...teams].map(([namespace, own]) => neededRule(namespace, own.map(specOf), side)),
  ];
}

export const describeRules = (rules: readonly AccessRule[] = []): readonly string[] =>
  rules.map(({ scenariosIn, ...granted }) => {
    const fields = Object.entries(granted).flatMap(([field, value]) =>
      Array.isArray(value) ? `${field} ${value.join(', ')}` : value === true ? field : [],
    );
    return `allow scenarios in ${scenariosIn.join(', ')}: ${fields.join('; ')}`;
  });
