/** Gives each namespace its default objects, and empties a deleted one. */
import { isTerminating, namespaceOf } from '../objects.ts';
import type { Enqueue, Manager } from './manager.ts';

/** The real controller waits this long before it starts to delete. */
const DELETION_DELAY_MILLIS = 5000;
/** While Pods remain, it returns after half of their longest grace period, or at its resync. Short waits are not modelled. */
const RESYNC_SECONDS = 300;

const DEFAULT_OBJECTS = [
  { kind: 'ServiceAccount', name: 'default' },
  { kind: 'ConfigMap', name: 'kube-root-ca.crt', data: { 'ca.crt': 'the certificate of the cluster' } },
];

export function runNamespaces(manager: Manager): void {
  const { api } = manager;
  /** The namespaces in which a deletion does not wake the controller. */
  const sleeping = new Set<string>();
  const enqueue: Enqueue = manager.queue((object) => {
    const namespace = object.metadata.name;
    if (!isTerminating(object)) {
      for (const { name, ...rest } of DEFAULT_OBJECTS)
        if (api.get(rest.kind, namespace, name) === undefined)
          manager.create({ ...rest, metadata: { namespace, name } });
      return;
    }
    // Pods go first, so that none outlives its NetworkPolicy.
    for (const pod of api.all('Pod', namespace)) api.remove(pod);
    const graces = api.all('Pod', namespace).map(({ spec }) => spec.terminationGracePeriodSeconds);
    sleeping.delete(namespace);
    if (graces.some((grace) => grace / 2 > RESYNC_SECONDS)) {
      sleeping.add(namespace);
      enqueue(object, RESYNC_SECONDS * 1000);
    }
    if (graces.length > 0) return;
    for (const content of api.everything(namespace)) api.remove(content);
    const remaining = [...Map.groupBy(api.everything(namespace), ({ kind }) => api.resourceOf(kind))];
    if (remaining.length === 0) return api.patchSubresource(object, { spec: { finalizers: null } });
    const counts = remaining.map(([resource, { length }]) => `${resource} has ${length} resource instances`);
    const message = `Some resources are remaining: ${counts.join(', ')}`;
    api.patchSubresource(object, {
      status: { conditions: [{ type: 'NamespaceContentRemaining', status: 'True', message }] },
    });
  });
  manager.on(
    'Namespace',
    ({ object, isGone }) =>
      isGone || enqueue(object, isTerminating(object) ? DELETION_DELAY_MILLIS : undefined),
  );
  api.onChange(({ object, isGone }) => {
    const namespace = isGone ? api.get('Namespace', '', namespaceOf(object)) : undefined;
    if (
      namespace !== undefined &&
      !sleeping.has(namespace.metadata.name) &&
      (isTerminating(namespace) || DEFAULT_OBJECTS.some(({ name }) => name === object.metadata.name))
    )
      enqueue(namespace);
  });
}
