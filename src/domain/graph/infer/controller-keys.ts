/** Orders a controller after the keys that it finds by label. If it started first, it would generate and use a new one. */
import type { KubeObject } from '../../../api/object.ts';
import { perInventory } from '../../objects/inventory.ts';
import { kindOf } from '../../objects/kinds.ts';
import { defineRule, inSameNamespace, type Rule } from './rule.ts';

const keysByNamespace = perInventory(({ objects }) => {
  const isKey = (object: KubeObject): boolean =>
    kindOf(object) === 'Secret' &&
    object.metadata.ownerReferences === undefined &&
    Object.keys(object.metadata.labels ?? {}).some((label) =>
      objects.has(`CustomResourceDefinition.apiextensions.k8s.io/${label.split('/')[0]}`),
    );
  return Map.groupBy([...objects.values()].filter(isKey), ({ metadata }) => metadata.namespace);
});

export const controllerKeyRule: Rule = defineRule('controller-key', ['Deployment.apps', 'StatefulSet.apps'], {
  certainty: 'likely',
  description:
    'A workload comes after the unowned Secrets in its namespace that are labelled with the name of a CRD, such as the keys of Sealed Secrets.',
  findAmong: (workload, inventory) =>
    (keysByNamespace(inventory).get(workload.metadata.namespace) ?? []).flatMap(({ metadata: { name } }) =>
      inSameNamespace(workload, { kind: 'Secret', name }, 'metadata.namespace'),
    ),
});
