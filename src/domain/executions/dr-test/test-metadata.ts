/** Decides which labels and annotations the namespaces and objects of a DR test take from the source. Pure. */

import type { KubeObject } from '../../../api/object.ts';
import { INSTANCE_LABEL, isTrackingKey } from '../../graph/gitops/tracking.ts';

type StringMap = Readonly<Record<string, string>>;

export interface NamespaceMetadata {
  readonly labels?: StringMap;
  readonly annotations?: StringMap;
}

const only = (isKept: (key: string) => boolean, map: StringMap = {}): StringMap =>
  Object.fromEntries(Object.entries(map).filter(([key]) => isKept(key)));

/**
 * Labels can give a namespace access to production ones, so only Pod Security labels are copied unasked. OpenShift's
 * ID ranges are copied as in a failover, because the files on the volumes belong to those IDs.
 */
export function testNamespaceMetadata(
  source: KubeObject | undefined,
  requested: readonly string[] = [],
): NamespaceMetadata {
  const { labels, annotations } = source?.metadata ?? {};
  const isCopied = (prefix: string) => (key: string) => requested.includes(key) || key.startsWith(prefix);
  return {
    labels: only(isCopied('pod-security.kubernetes.io/'), labels),
    annotations: only(isCopied('openshift.io/sa.scc.'), annotations),
  };
}

const IGNORED_BY_ARGO_CD: StringMap = {
  'argocd.argoproj.io/compare-options': 'IgnoreExtraneous',
  'argocd.argoproj.io/sync-options': 'Prune=false',
};

/** Prevents a deployment tool in the recovery region from pruning the copy because it is not in Git. */
export function untracked(object: KubeObject): KubeObject {
  const { labels, annotations, ...metadata } = object.metadata;
  // A Service may select a Pod by any of its labels.
  const keptLabels = only((key) => object.kind === 'Pod' || !isTrackingKey(key), labels);
  // The instance label must stay, because operators and Services select by it.
  const isStillTracked = Object.keys(keptLabels).some((key) => key === INSTANCE_LABEL || isTrackingKey(key));
  const keptAnnotations = {
    ...only((key) => !isTrackingKey(key), annotations),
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
