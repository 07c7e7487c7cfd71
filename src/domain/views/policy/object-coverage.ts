/** Accounts for each added object: replicated, present in the recovery region, ignored on purpose, or a gap. Pure. */
import { type ObjectRef, parseRefKey } from '../../../api/object.ts';
import {
  type DRPolicySpec,
  MAX_OBJECT_ENTRIES,
  type ObjectCoverage,
} from '../../../api/v1alpha1/dr-policy.ts';
import { isSystemNamespace, KUBE_SYSTEM } from '../../graph/selection/cluster-supplied.ts';
import { exclusionMatcher, patternMatcher } from '../../graph/selection/exclusion.ts';
import type { KindLookup } from '../../objects/kinds.ts';
import type { AddedObject } from './added-objects.ts';
import { type SourceNamespace, whyIgnored } from './generate.ts';

export interface RegionInventory {
  readonly added: readonly AddedObject[];
  /** The keys among them that the recovery region has too. */
  readonly present: ReadonlySet<string>;
  /** The present ones with other keys or permissions. A restore does not replace them. */
  readonly different: ReadonlySet<string>;
  /** The namespaces that looked empty, but have objects of other kinds. */
  readonly inUse: ReadonlySet<string>;
  /** Why a kind could not be listed, by its name. */
  readonly unread: ReadonlyMap<string, string>;
  readonly lookup: KindLookup;
}

function intentOf({ namespaces, objects, template }: DRPolicySpec, lookup: KindLookup) {
  const isListed = patternMatcher(objects?.ignore, lookup);
  const isExcluded = exclusionMatcher(template?.resources ?? {}, lookup);
  const isIncluded = patternMatcher(objects?.include, lookup);
  return (ref: ObjectRef | undefined): 'ignore' | 'include' | undefined => {
    if (ref === undefined) return undefined;
    const { namespace = '' } = ref;
    if (isListed(ref) || isExcluded(ref)) return 'ignore';
    if (isIncluded(ref) || namespaces?.include?.includes(namespace) === true) return 'include';
    return namespaces?.ignore?.includes(namespace) === true ? 'ignore' : undefined;
  };
}

/** Corrects which namespaces are empty. A system namespace is, unless its scenario would have something to capture. */
export function withInventory(
  namespaces: readonly SourceNamespace[],
  spec: DRPolicySpec,
  inventory: RegionInventory | undefined,
): readonly SourceNamespace[] {
  const intent = inventory && intentOf(spec, inventory.lookup);
  const used = new Set(
    inventory?.added
      .flatMap(({ key, isComponent }) => (isComponent ? [] : (parseRefKey(key) ?? [])))
      .filter((ref) => intent?.(ref) === 'include')
      .map(({ namespace = KUBE_SYSTEM }) => namespace),
  );
  return namespaces.map((one) => ({
    ...one,
    isEmpty: isSystemNamespace(one.name)
      ? !used.has(one.name)
      : one.isEmpty && inventory?.inUse.has(one.name) !== true,
  }));
}

type Verdict = 'Protected' | 'Present' | Omit<ObjectCoverage['entries'][number], 'name'>;

const ignored = (message: string): Verdict => ({ state: 'Ignored', message });
const unprotected = (message: string): Verdict => ({ state: 'Unprotected', message });
const ON_PURPOSE = ignored('the policy ignores or excludes it');
const asComponent = (region: string, presumedFrom: string | undefined): Verdict =>
  presumedFrom === undefined
    ? ignored(`it belongs to the cluster itself, so ${region} needs its own`)
    : unprotected(
        `it is not copied, because it uses ${presumedFrom} in a system namespace: install it in ${region}, move it to another namespace, or add it to the policy's objects.ignore`,
      );

/**
 * @param held the keys in the newest recovery points of the region's scenarios
 * @param provided the namespaces of the add-ons that the recovery region runs for itself
 */
export function objectCoverageOf(
  spec: DRPolicySpec,
  { added, present, different, unread, lookup }: RegionInventory,
  held: ReadonlySet<string>,
  namespaces: readonly SourceNamespace[],
  provided: readonly string[],
): ObjectCoverage {
  const intent = intentOf(spec, lookup);
  const { region } = spec.recovery;
  const ignoredHomes = new Set(
    namespaces
      .filter((one) => !isSystemNamespace(one.name) && whyIgnored(one, spec.namespaces?.ignore) !== undefined)
      .map(({ name }) => name),
  );
  const verdictOf = ({ key, isComponent, presumedFrom, home = '' }: AddedObject): Verdict => {
    const wanted = intent(parseRefKey(key));
    // The preflight checks judge an application's roles and bindings.
    const isChecked = held.has(key) && !key.startsWith('Secret/');
    if (different.has(key) && home === '' && !isComponent && !isChecked && wanted !== 'ignore')
      return unprotected(
        `${region} has one of that name with other content: make them equal, or add it to the policy's objects.ignore`,
      );
    if (held.has(key)) return 'Protected';
    if (present.has(key)) return 'Present';
    if (wanted === 'ignore') return ON_PURPOSE;
    if (isComponent) return asComponent(region, presumedFrom);
    if (wanted === 'include')
      return unprotected(
        `it is selected, but in no recovery point: see the scenario of ${parseRefKey(key)?.namespace ?? KUBE_SYSTEM}`,
      );
    if (provided.includes(home))
      return ignored(`it belongs to ${home}, and ${region} has its own installation of that`);
    return ignoredHomes.has(home)
      ? ignored(`it belongs to the ignored namespace ${home}`)
      : unprotected(
          `no scenario holds it: create it in ${region}, or add it to the policy's objects.include or objects.ignore`,
        );
  };
  const refs = added.flatMap(({ key }) => parseRefKey(key) ?? []);
  const unmatched = (spec.objects?.include ?? []).filter(
    (name) => !refs.some(patternMatcher([name], lookup)),
  );
  const verdicts = [
    ...unmatched.map((name) => ({
      name,
      verdict: ignored(
        'objects.include lists it, but it matches nothing that a user added and that the access rules show',
      ),
    })),
    ...[...unread].map(([kind, why]) => ({
      name: `${kind}/*`,
      verdict:
        intent(parseRefKey(`${kind}/*`)) === 'ignore'
          ? ON_PURPOSE
          : unprotected(`its kind cannot be listed: fix that, or add it to objects.ignore. Cause: ${why}`),
    })),
    ...added.map((object) => ({ name: object.key, verdict: verdictOf(object) })),
  ];
  const entries = verdicts.flatMap(({ name, verdict }) =>
    typeof verdict === 'string' ? [] : { name, ...verdict },
  );
  const gaps = entries.filter(({ state }) => state === 'Unprotected');
  const rest = entries.filter(({ state }) => state === 'Ignored');
  const count = (wanted: Verdict): number => verdicts.filter(({ verdict }) => verdict === wanted).length;
  return {
    counts: {
      protected: count('Protected'),
      present: count('Present'),
      ignored: rest.length,
      unprotected: gaps.length,
    },
    entries: [...gaps, ...rest].slice(0, MAX_OBJECT_ENTRIES),
  };
}
