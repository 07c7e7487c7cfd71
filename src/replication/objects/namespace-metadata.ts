/**
 * Compares an existing namespace's labels and annotations with the source's. They matter because they control sidecar
 * injection, Pod Security and node selectors. Pure.
 */
import type { KubeObject } from '../../api/object.ts';
import { withoutKeys } from './editing.ts';
import { normalize } from './normalize.ts';

type StringMap = Readonly<Record<string, string>>;

export interface NamespaceDifference {
  /** Entries of the source namespace that the existing one lacks. */
  readonly lacking: { readonly labels: StringMap; readonly annotations: StringMap };
  /** Keys that have a different value in the existing namespace. */
  readonly differing: readonly string[];
}

/**
 * Keys that tools and platforms use to track their namespaces in one cluster. If they were copied, the same tool in
 * the target could adopt the namespace and prune it because it is not in its repository.
 */
const CLUSTER_SPECIFIC_KEYS: readonly string[] = [
  'app.kubernetes.io/instance',
  'app.kubernetes.io/managed-by',
  'argocd.argoproj.io/',
  'cattle.io/',
  'field.cattle.io/',
  'lifecycle.cattle.io/',
  'management.cattle.io/',
  'fleet.cattle.io/',
  'objectset.rio.cattle.io/',
  'cnrm.cloud.google.com/',
  'helm.toolkit.fluxcd.io/',
  'kustomize.toolkit.fluxcd.io/',
  'kubectl.kubernetes.io/',
  'kubernetes.io/metadata.name',
  'meta.helm.sh/',
  'olm.operatorgroup.uid/',
  'openshift.io/',
  'pulumi.com/',
];

/** OpenShift runs Pods with IDs from these ranges, so with another range they may be unable to read their files. */
const ID_RANGES: readonly string[] = [
  'openshift.io/sa.scc.uid-range',
  'openshift.io/sa.scc.supplemental-groups',
];

export function namespaceDifference(captured: KubeObject, existing: KubeObject): NamespaceDifference {
  const { labels, annotations } = normalize(captured).metadata;
  const inLabels = compared(labels, existing.metadata.labels);
  const inAnnotations = compared(annotations, existing.metadata.annotations);
  const ranges = ID_RANGES.filter((name) => {
    const [wanted, actual] = [annotations?.[name], existing.metadata.annotations?.[name]];
    return wanted !== undefined && actual !== undefined && wanted !== actual;
  });
  return {
    lacking: { labels: inLabels.lacking, annotations: inAnnotations.lacking },
    differing: [...inLabels.differing, ...inAnnotations.differing, ...ranges],
  };
}

function compared(wanted: StringMap | undefined, existing: StringMap = {}) {
  const entries = Object.entries(withoutKeys(wanted, CLUSTER_SPECIFIC_KEYS) ?? {});
  return {
    lacking: Object.fromEntries(entries.filter(([name]) => existing[name] === undefined)),
    differing: entries.flatMap(([name, value]) =>
      existing[name] === undefined || existing[name] === value ? [] : [name],
    ),
  };
}

export const namesOf = ({ labels, annotations }: NamespaceDifference['lacking']): readonly string[] => [
  ...Object.keys(labels),
  ...Object.keys(annotations),
];
