/**
 * Finds the objects that users have added, and accounts for each: replicated, present in the recovery region, ignored
 * on purpose, or a gap. Pure.
 */

import { textAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject, type ObjectRef, objectKey, parseRefKey } from '../../../api/object.ts';
import {
  type DRPolicySpec,
  MAX_OBJECT_ENTRIES,
  type ObjectCoverage,
} from '../../../api/v1alpha1/dr-policy.ts';
import { MAX_OBJECT_PATTERNS } from '../../../api/v1alpha1/dr-scenario-selection.ts';
import { uniqueBy } from '../../base/alike.ts';
import { compareText } from '../../base/sorting.ts';
import { isFromAntipodeChart } from '../../data/platform/regional.ts';
import { helmReleaseOf } from '../../graph/gitops/tracking.ts';
import { backendsOf } from '../../graph/infer/extension.ts';
import {
  clusterComponents,
  isClusterLevel,
  isWrittenByUser,
  presumedComponentCause,
  releaseOf,
  withSupport,
  writtenGroupsOf,
} from '../../graph/selection/cluster-components.ts';
import { isSystemNamespace, KUBE_SYSTEM } from '../../graph/selection/cluster-supplied.ts';
import { exclusionMatcher, patternMatcher } from '../../graph/selection/exclusion.ts';
import { omissionChecker } from '../../graph/selection/omitted-objects.ts';
import { granteesOf } from '../../objects/inventory.ts';
import { isCustom, type KindLookup } from '../../objects/kinds.ts';
import { podTemplatesOf } from '../../objects/pod-template.ts';
import { type SourceNamespace, whyIgnored } from './generate.ts';

/** What a user has added outside the applications' namespaces. */
interface AddedObject {
  readonly key: string;
  /** A user installed it, but it belongs to the cluster itself. */
  readonly isComponent: boolean;
  /** The setting that is the only evidence for that. */
  readonly presumedFrom: string | undefined;
  /** The namespace of the application or add-on that it serves or was installed with. */
  readonly home: string | undefined;
}

/** Its owner stands for an owned object, and each region has its own Antipode. */
function standsAlone(object: KubeObject): boolean {
  const { name, ownerReferences = [] } = object.metadata;
  const isOfAntipode = isFromAntipodeChart(object) || /^antipode[-.]|\.antipode\.dev$/.test(name);
  return object.kind !== 'Namespace' && ownerReferences.length === 0 && !isOfAntipode;
}

function originalsAmong(objects: readonly KubeObject[]): readonly KubeObject[] {
  const omissionOf = omissionChecker(new Map(objects.map((object) => [objectKey(object), object])));
  return objects.filter((object) => standsAlone(object) && omissionOf(object) === undefined);
}

/** Platforms put policies and bindings into every namespace, so those count only if a user wrote them. */
export const namespacesWithContent = (objects: readonly KubeObject[]): ReadonlySet<string> =>
  new Set(
    originalsAmong(objects.filter((object) => !isClusterLevel(object)))
      .filter((object) => isWrittenByUser(object) || isCustom(groupOf(object.apiVersion)))
      .flatMap(({ metadata }) => metadata.namespace ?? []),
  );

/** @param objects everything that is cluster-scoped or in a system namespace, and the plugins in other namespaces */
export function addedObjects(objects: readonly KubeObject[]): readonly AddedObject[] {
  const components = clusterComponents(objects);
  const shared = objects.filter(isClusterLevel);
  const homeOf = homeFinder(shared);
  return originalsAmong(shared)
    .filter((object) => !components.has(objectKey(object)) || isWrittenByUser(object))
    .map((object) => ({
      key: objectKey(object),
      isComponent: components.has(objectKey(object)),
      presumedFrom: presumedComponentCause(object),
      home: homeOf(object),
    }))
    .toSorted((a, b) => compareText(a.key, b.key));
}

/** Starts from the ServiceAccounts and Services that the objects name, so no application has to be read. */
function homeFinder(shared: readonly KubeObject[]): (object: KubeObject) => string | undefined {
  const named = shared
    .flatMap((object) => [
      ...granteesOf(object).flatMap((grantee) => parseRefKey(`ServiceAccount/${grantee}`) ?? []),
      ...backendsOf(object).map(({ to }) => to),
    ])
    .map(
      ({ kind, namespace = '', name }): KubeObject => ({
        apiVersion: 'v1',
        kind,
        metadata: { namespace, name },
      }),
    )
    .filter((object) => !isClusterLevel(object));
  const reasons = withSupport(uniqueBy(named, objectKey), shared);
  const served = (key: string): string | undefined => {
    const reason = reasons.get(key);
    return reason?.kind === 'supports' ? served(reason.by) : reason && parseRefKey(key)?.namespace;
  };
  const releases = new Map(
    shared.flatMap((object) => {
      const [release, home] = [releaseOf(object), served(objectKey(object))];
      return release === undefined || home === undefined ? [] : [[release, home] as const];
    }),
  );
  return (object) =>
    served(objectKey(object)) ?? helmReleaseOf(object)?.namespace ?? releases.get(releaseOf(object) ?? '');
}

export interface UnheldObjects {
  /** The keys of the added objects that no application's scenario would hold. */
  readonly keys: readonly string[];
  /** The entries for `spec.objects.include` that would protect them. */
  readonly include: readonly string[];
  /** The workloads that count as cluster components only because of a setting, with that setting. */
  readonly presumedComponents: Readonly<Record<string, string>>;
}

/** If the names do not fit into a policy, a kind with more than this gets a wildcard, which also selects others' objects. */
const MAX_NAMES = 16;

/** Predicts the gaps without an installation. @param ignored the namespaces that each region runs for itself */
export function unheldObjects(
  objects: readonly KubeObject[],
  applications: ReadonlySet<string>,
  ignored: readonly string[],
): UnheldObjects {
  const shared = objects.filter(isClusterLevel);
  const held = withSupport(
    objects.filter(({ metadata }) => applications.has(metadata.namespace ?? '')),
    shared,
  );
  const added = addedObjects(objects);
  const ofIgnored = new Set(added.filter(({ home = '' }) => ignored.includes(home)).map(({ key }) => key));
  const keys = new Set(
    added
      .filter(({ key, isComponent }) => !isComponent && !held.has(key) && !ofIgnored.has(key))
      .map(({ key }) => key),
  );
  const gaps = shared.filter((object) => keys.has(objectKey(object)));
  const withWorkloads = withSupport(
    gaps.filter((object) => podTemplatesOf(object).length > 0),
    gaps,
  );
  // The user decides about admission rules, which could reject the applications, and a regional add-on's settings.
  const risky = new Set([
    'admissionregistration.k8s.io',
    ...shared.filter((object) => ofIgnored.has(objectKey(object))).flatMap(writtenGroupsOf),
  ]);
  const roots = gaps.filter(
    (object) =>
      !risky.has(groupOf(object.apiVersion)) && withWorkloads.get(objectKey(object))?.kind !== 'supports',
  );
  const places = Map.groupBy(roots, (object) => objectKey(object).slice(0, -object.metadata.name.length));
  const include = [...places].flatMap(([place, all]) => {
    // A generated name changes, as when a key is rotated.
    const names = new Set(
      all.map(({ metadata }) => textAt(metadata, 'generateName')?.concat('*') ?? metadata.name),
    );
    return (roots.length > MAX_OBJECT_PATTERNS && names.size > MAX_NAMES ? ['*'] : [...names]).map(
      (name) => `${place}${name.replaceAll(/\s/g, '*')}`,
    );
  });
  const presumedComponents = Object.fromEntries(
    added.flatMap(({ key, presumedFrom }) =>
      presumedFrom === undefined ? [] : [[key, presumedFrom] as const],
    ),
  );
  return { keys: [...keys], include: include.toSorted().slice(0, MAX_OBJECT_PATTERNS), presumedComponents };
}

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
