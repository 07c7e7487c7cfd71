/** Creates a namespace with a ResourceQuota whose usage is up to date. */
import type { LabCluster } from '../../../hack/lab/types.ts';

export interface QuotaOptions {
  readonly namespace: string;
  readonly name: string;
  /** The quota's key for counting ConfigMaps. */
  readonly resource: 'configmaps' | 'count/configmaps';
  /** The limit. It must be at least 1, because every namespace gets the ConfigMap kube-root-ca.crt. */
  readonly most: number;
}

/** Apply it again with a higher limit to make room. */
export const aQuota = ({ namespace, name, resource, most }: QuotaOptions): object => ({
  apiVersion: 'v1',
  kind: 'ResourceQuota',
  metadata: { name, namespace },
  spec: { hard: { [resource]: String(most) } },
});

/**
 * Creates the namespace and the quota, and waits until kube-root-ca.crt is counted. That ConfigMap must exist first:
 * if it is created at the same time as the quota, both admission and the quota controller can miss it, and the
 * controller resyncs only after minutes.
 * @throws LabCommandError if it is never counted
 */
export async function namespaceWithQuota(cluster: LabCluster, options: QuotaOptions): Promise<void> {
  const { namespace, name, resource } = options;
  await cluster.kubectl(['create', 'namespace', namespace]);
  await until(cluster, namespace, 'configmap/kube-root-ca.crt', 'create');
  await applyQuota(cluster, options);
  await until(cluster, namespace, `resourcequota/${name}`, `jsonpath={.status.used.${resource}}=1`);
}

/**
 * Changes the limit of an existing quota and waits until it is enforced. Admission uses the status that the quota
 * controller writes.
 * @throws LabCommandError if the status is never updated
 */
export async function changeQuota(cluster: LabCluster, options: QuotaOptions): Promise<void> {
  const { namespace, name, resource, most } = options;
  await applyQuota(cluster, options);
  await until(cluster, namespace, `resourcequota/${name}`, `jsonpath={.status.hard.${resource}}=${most}`);
}

const applyQuota = (cluster: LabCluster, options: QuotaOptions): Promise<string> =>
  cluster.kubectl(['apply', '--server-side', '-f', '-'], { input: JSON.stringify(aQuota(options)) });

const until = (cluster: LabCluster, namespace: string, what: string, condition: string): Promise<string> =>
  cluster.kubectl(['-n', namespace, 'wait', what, `--for=${condition}`, '--timeout=180s']);
