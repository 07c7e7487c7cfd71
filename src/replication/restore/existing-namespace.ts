/**
 * Adds the source's missing labels and annotations to an existing namespace, so that restored workloads get their
 * sidecars and policies. Nothing is added if other applications run there, because it would affect them too. Values
 * that differ are assumed to be deliberate and are kept.
 */
import type { KubeObject } from '../../api/object.ts';
import { FIELD_MANAGER } from '../../api/ownership.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { isSystemNamespace } from '../../domain/graph/selection/cluster-supplied.ts';
import type { Labels } from '../../domain/objects/labels.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { withoutKeys } from '../objects/editing.ts';
import { normalize } from '../objects/normalize.ts';
import { type DecisionContext, isUsedByOthers } from './decide-in-target.ts';

export interface CompletedNamespace {
  readonly existing: KubeObject;
  /** Describes how the namespace differs from the source's. */
  readonly note?: string;
}

const MAX_LISTED_KEYS = 5;

/**
 * @param captured the namespace in the point
 * @param existing a namespace that Antipode does not own
 * @param dryRun reports the result without writing
 * @throws KubeError
 */
export async function completeNamespace(
  context: DecisionContext,
  captured: KubeObject,
  existing: KubeObject,
  { dryRun }: { readonly dryRun: boolean },
  signal: AbortSignal,
): Promise<CompletedNamespace> {
  if (isSystemNamespace(existing.metadata.name)) return { existing };
  const { lacking, differing } = namespaceDifference(captured, existing);
  const names = [...Object.keys(lacking.labels), ...Object.keys(lacking.annotations)];
  const differenceNotes =
    differing.length === 0 ? [] : [`has different values for ${firstFew(differing, MAX_LISTED_KEYS)}`];
  if (names.length === 0) return withNotes(existing, differenceNotes);
  if (await isUsedByOthers(context.cluster, existing.metadata.name, context.scenario, signal))
    return withNotes(existing, [
      `lacks the source's ${firstFew(names, MAX_LISTED_KEYS)}: nothing was added because other applications run in it`,
      ...differenceNotes,
    ]);
  const { apiVersion, kind, metadata } = existing;
  const { name, uid } = metadata;
  const wanted = { apiVersion, kind, metadata: { name, ...(uid === undefined ? {} : { uid }), ...lacking } };
  const applied = await orError(
    context.cluster.apply(wanted, { fieldManager: FIELD_MANAGER, dryRun }, signal),
    KubeError,
    signal,
  );
  if (!(applied instanceof KubeError)) return withNotes(applied, differenceNotes);
  // After a concurrent write or a rejection, the namespace is used unchanged.
  if (!['Conflict', 'Forbidden', 'Invalid'].includes(applied.code)) throw applied;
  const refusal = `lacks ${firstFew(names, MAX_LISTED_KEYS)}: ${applied.message}`;
  return withNotes(existing, [refusal, ...differenceNotes]);
}

function withNotes(existing: KubeObject, notes: readonly string[]): CompletedNamespace {
  if (notes.length === 0) return { existing };
  const { name } = existing.metadata;
  return { existing, note: `namespace ${name} already existed and ${notes.join('; it ')}` };
}

// Compares an existing namespace's labels and annotations with the source's. They matter because they control sidecar
// injection, Pod Security and node selectors.

export interface NamespaceDifference {
  /** Entries of the source namespace that the existing one lacks. */
  readonly lacking: { readonly labels: Labels; readonly annotations: Labels };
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

function compared(wanted: Labels | undefined, existing: Labels = {}) {
  const entries = Object.entries(withoutKeys(wanted, CLUSTER_SPECIFIC_KEYS) ?? {});
  return {
    lacking: Object.fromEntries(entries.filter(([name]) => existing[name] === undefined)),
    differing: entries.flatMap(([name, value]) =>
      existing[name] === undefined || existing[name] === value ? [] : [name],
    ),
  };
}
