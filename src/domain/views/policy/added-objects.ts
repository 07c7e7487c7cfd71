/** Finds what users have added outside the applications' namespaces, and in namespaces that look empty. Pure. */
import { textAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject, objectKey, parseRefKey } from '../../../api/object.ts';
import { MAX_OBJECT_PATTERNS } from '../../../api/v1alpha1/dr-scenario-selection.ts';
import { groupBy } from '../../base/group-by.ts';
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
import { omissionChecker } from '../../graph/selection/omitted-objects.ts';
import { granteesOf } from '../../objects/inventory.ts';
import { isCustom } from '../../objects/kinds.ts';
import { podTemplatesOf } from '../../objects/pod-template.ts';

export interface AddedObject {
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
  const {
    kind,
    metadata: { name, ownerReferences = [] },
  } = object;
  const isOfAntipode = isFromAntipodeChart(object) || /^antipode[-.]|\.antipode\.dev$/.test(name);
  return kind !== 'Namespace' && ownerReferences.length === 0 && !isOfAntipode;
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
  const reasons = withSupport([...new Map(named.map((one) => [objectKey(one), one])).values()], shared);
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
  const places = groupBy(roots, (object) => objectKey(object).slice(0, -object.metadata.name.length));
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
