/** Gives each namespace its default objects, and empties a deleted one. */
import { isTerminating, namespaceOf } from '../objects.ts';
import type { Manager } from './manager.ts';

/** The real controller waits this long before it starts to delete. */
const DELETION_DELAY_MILLIS = 5000;

const DEFAULT_OBJECTS = [
  { kind: 'ServiceAccount', name: 'default' },
  { kind: 'ConfigMap', name: 'kube-root-ca.crt', data: { 'ca.crt': 'the certificate of the cluster' } },
];

export function runNamespaces(manager: Manager): void {
  const { api } = manager;
  const enqueue = manager.queue((object) => {
    const namespace = object.metadata.name;
    if (!isTerminating(object)) {
      for (const { name, ...rest } of DEFAULT_OBJECTS)
        if (api.get(rest.kind, namespace, name) === undefined)
          manager.create({ ...rest, metadata: { namespace, name } });
      return;
    }
    // Pods go first, so that none outlives its NetworkPolicy.
    for (const pod of api.all('Pod', namespace)) api.remove(pod);
    if (api.all('Pod', namespace).length > 0) return;
    for (const content of api.everything(namespace)) api.remove(content);
    if (api.everything(namespace).length === 0) api.patchSubresource(object, { spec: { finalizers: null } });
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
      (isTerminating(namespace) || DEFAULT_OBJECTS.some(({ name }) => name === object.metadata.name))
    )
      enqueue(namespace);
  });
}
