/** Decides which labels and annotations the namespaces and objects of a DR test take from the source. Pure. */
import type { KubeObject } from '../../api/object.ts';

type StringMap = Readonly<Record<string, string>>;

export interface NamespaceMetadata {
  readonly labels?: StringMap;
  readonly annotations?: StringMap;
}

const only = (isKept: (key: string) => boolean, map: StringMap = {}): StringMap =>
  Object.fromEntries(Object.entries(map).filter(([key]) => isKept(key)));

/** Labels can give a namespace access to production ones, so only Pod Security labels are copied unasked. */
export function testNamespaceMetadata(
  source: KubeObject | undefined,
  requested: readonly string[] = [],
): NamespaceMetadata {
  const { labels, annotations } = source?.metadata ?? {};
  return {
    labels: only((key) => requested.includes(key) || key.startsWith('pod-security.kubernetes.io/'), labels),
    annotations: only((key) => requested.includes(key), annotations),
  };
}

/** The labels and annotations by which Argo CD, Flux, Fleet, kapp and `kubectl apply --prune` find their objects. */
const TRACKING_PREFIXES: readonly string[] = [
  'applyset.kubernetes.io/',
  'argocd.argoproj.io/',
  'helm.toolkit.fluxcd.io/',
  'kapp.k14s.io/',
  'kustomize.toolkit.fluxcd.io/',
  'objectset.rio.cattle.io/',
];

const isTracking = (key: string): boolean => TRACKING_PREFIXES.some((prefix) => key.startsWith(prefix));

/** Argo CD can track by this label too. It must stay, because operators and Services select by it. */
const INSTANCE_LABEL = 'app.kubernetes.io/instance';

const IGNORED_BY_ARGO_CD: StringMap = {
  'argocd.argoproj.io/compare-options': 'IgnoreExtraneous',
  'argocd.argoproj.io/sync-options': 'Prune=false',
};

/** Prevents a deployment tool in the recovery region from pruning the copy because it is not in Git. */
export function untracked(object: KubeObject): KubeObject {
  const { labels, annotations, ...metadata } = object.metadata;
  // A Service may select a Pod by any of its labels.
  const keptLabels = only((key) => object.kind === 'Pod' || !isTracking(key), labels);
  const isStillTracked = Object.keys(keptLabels).some((key) => key === INSTANCE_LABEL || isTracking(key));
  const keptAnnotations = {
    ...only((key) => !isTracking(key), annotations),
    ...(isStillTracked && IGNORED_BY_ARGO_CD),
  };
  return {
    ...object,
    metadata: {
      ...metadata,
      ...(Object.keys(keptLabels).length > 0 && { labels: keptLabels }),
      ...(Object.keys(keptAnnotations).length > 0 && { annotations: keptAnnotations }),
    },
  };
}
