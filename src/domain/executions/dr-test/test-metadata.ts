/** Decides which labels and annotations the namespaces and objects of a DR test take from the source. Pure. */

import { filterFields } from '../../../api/fields.ts';
import type { KubeObject, ObjectMeta } from '../../../api/object.ts';
import { INSTANCE_LABEL, isTrackingKey } from '../../graph/gitops/tracking.ts';

export type NamespaceMetadata = Pick<ObjectMeta, 'labels' | 'annotations'>;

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
    labels: filterFields(labels, isCopied('pod-security.kubernetes.io/')),
    annotations: filterFields(annotations, isCopied('openshift.io/sa.scc.')),
  };
}

const IGNORED_BY_ARGO_CD = {
  'argocd.argoproj.io/compare-options': 'IgnoreExtraneous',
  'argocd.argoproj.io/sync-options': 'Prune=false',
};

/** Prevents a deployment tool in the recovery region from pruning the copy because it is not in Git. */
export function untracked(object: KubeObject): KubeObject {
  const { labels, annotations, ...metadata } = object.metadata;
  // A Service may select a Pod by any of its labels.
  const keptLabels = filterFields(labels, (key) => object.kind === 'Pod' || !isTrackingKey(key));
  // The instance label must stay, because operators and Services select by it.
  const isStillTracked = Object.keys(keptLabels).some((key) => key === INSTANCE_LABEL || isTrackingKey(key));
  const keptAnnotations = {
    ...filterFields(annotations, (key) => !isTrackingKey(key)),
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
