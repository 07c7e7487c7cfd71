/**
 * Makes the admission webhooks that the scenario's own Pods serve fail open while the region is fenced. With those
 * Pods stopped, they would reject every request, including those of other applications and of the failback.
 */
import { arrayAt, isFields, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { PARKED_ANNOTATION } from '../../api/ownership.ts';
import type { Side } from '../../api/v1alpha1/placement.ts';
import { isSelectedBy, labelsAt } from '../../domain/objects/labels.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { listIn } from '../../system/kube/requests.ts';
import { MUTATING_WEBHOOKS, SERVICES, VALIDATING_WEBHOOKS } from '../../system/kube/resource-types.ts';

const serviceOf = (webhook: unknown, field: 'namespace' | 'name'): string =>
  textAt(webhook, 'clientConfig', 'service', field) ?? '';
const parkedIn = ({ metadata }: KubeObject): readonly string[] =>
  metadata.annotations?.[PARKED_ANNOTATION]?.split(',') ?? [];

/** Lists the configurations with a webhook that is served from these namespaces. @throws KubeError */
export async function webhookConfigurations(
  cluster: Cluster,
  { namespaces }: Side,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  const lists = await Promise.all(
    [MUTATING_WEBHOOKS, VALIDATING_WEBHOOKS].map((type) => cluster.list(type, {}, signal)),
  );
  return lists
    .flatMap(({ items }) => items)
    .filter((configuration) =>
      arrayAt(configuration, 'webhooks').some((webhook) =>
        namespaces.includes(serviceOf(webhook, 'namespace')),
      ),
    );
}

/** @param pods the Pods that are about to be deleted. @throws KubeError */
export async function parkWebhooks(
  cluster: Cluster,
  side: Side,
  pods: readonly KubeObject[],
  signal: AbortSignal,
): Promise<void> {
  const configurations = await webhookConfigurations(cluster, side, signal);
  if (configurations.length === 0) return;
  const ending = (await listIn(cluster, SERVICES, side, signal)).filter((service) =>
    pods.some((pod) => selectsPod(service, pod)),
  );
  const wouldRefuse = (webhook: unknown) =>
    textAt(webhook, 'failurePolicy') !== 'Ignore' &&
    ending.some(
      ({ metadata }) =>
        metadata.namespace === serviceOf(webhook, 'namespace') &&
        metadata.name === serviceOf(webhook, 'name'),
    );
  for (const configuration of configurations) {
    const names = arrayAt(configuration, 'webhooks')
      .filter(wouldRefuse)
      .flatMap((webhook) => textAt(webhook, 'name') ?? []);
    const parked = [...new Set([...parkedIn(configuration), ...names])];
    if (names.length > 0) await setPolicy(cluster, configuration, parked, 'Ignore', signal);
  }
}

/** @throws KubeError */
export const unparkWebhooks = (
  cluster: Cluster,
  configuration: KubeObject,
  signal: AbortSignal,
): Promise<KubeObject> => setPolicy(cluster, configuration, parkedIn(configuration), 'Fail', signal);

const selectsPod = (service: KubeObject, { metadata }: KubeObject): boolean =>
  service.metadata.namespace === metadata.namespace &&
  Object.keys(labelsAt(service, 'spec', 'selector')).length > 0 &&
  isSelectedBy(service, metadata.labels ?? {});

function setPolicy(
  cluster: Cluster,
  configuration: KubeObject,
  names: readonly string[],
  failurePolicy: 'Ignore' | 'Fail',
  signal: AbortSignal,
): Promise<KubeObject> {
  const { kind, metadata } = configuration;
  const webhooks = arrayAt(configuration, 'webhooks')
    .filter(isFields)
    .map((webhook) =>
      names.includes(textAt(webhook, 'name') ?? '') ? { ...webhook, failurePolicy } : webhook,
    );
  const annotations = { [PARKED_ANNOTATION]: failurePolicy === 'Ignore' ? names.join() : null };
  const patch = { metadata: { resourceVersion: metadata.resourceVersion, annotations }, webhooks };
  const type = kind === MUTATING_WEBHOOKS.kind ? MUTATING_WEBHOOKS : VALIDATING_WEBHOOKS;
  return cluster.mergePatch(type, metadata, patch, signal);
}
