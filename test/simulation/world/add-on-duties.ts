/**
 * What the operator does with `duties=routing`. As the Prometheus operator does, it checks only at its start which kinds
 * exist. As Redis operators do, it gives the leading Pod a label that a Service selects and the Pod template lacks.
 */
import type { ModelCluster } from '../kubernetes/cluster.ts';
import { refusalOf } from '../kubernetes/controllers/manager.ts';
import { referenceTo } from '../kubernetes/controllers/owned-objects.ts';
import { isTerminating, namespaceOf } from '../kubernetes/objects.ts';
import type { Container } from '../kubernetes/program.ts';
import { ADD_ON, TENANT } from './add-on.ts';
import { PORT } from './applications.ts';
import type { Surroundings } from './surroundings.ts';

const GROUP = 'topics.example';
/** No Topic exists, and only a wildcard in a role leads to this CRD. */
export const TOPIC_CRD = `topics.${GROUP}`;

export function installDuties({ api }: ModelCluster): void {
  const metadata = { name: `${ADD_ON}-topics` };
  api.create({
    kind: 'CustomResourceDefinition',
    metadata: { name: TOPIC_CRD },
    spec: {
      group: GROUP,
      scope: 'Namespaced',
      names: { kind: 'Topic', plural: 'topics' },
      versions: [
        { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } },
      ],
    },
  });
  api.create({
    kind: 'ClusterRole',
    metadata,
    rules: [{ apiGroups: [GROUP], resources: ['*'], verbs: ['watch'] }],
  });
  api.create({
    kind: 'ClusterRoleBinding',
    metadata,
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', ...metadata },
    subjects: [{ kind: 'ServiceAccount', namespace: ADD_ON, name: ADD_ON }],
  });
}

export function runDuties({ setup }: Surroundings, { api }: ModelCluster, container: Container): void {
  if (setup.duties !== 'routing' || container.namespace !== ADD_ON) return;
  const labels = { role: 'leader' };
  const route = (): void => {
    for (const queue of api.all('Queue')) {
      const namespace = namespaceOf(queue);
      if (isTerminating(queue) || namespace === TENANT) continue;
      const metadata = { namespace, name: 'leader', ownerReferences: [referenceTo(queue)] };
      const pod = api.get('Pod', namespace, 'web-0');
      // A fence refuses these writes. The next change repeats them.
      refusalOf(() => {
        if (api.get('Service', namespace, metadata.name) === undefined)
          api.create(
            { kind: 'Service', metadata, spec: { selector: labels, ports: [{ port: PORT }] } },
            ADD_ON,
          );
        if (pod !== undefined && pod.metadata.labels?.['role'] === undefined)
          api.patch(pod, { metadata: { labels } }, ADD_ON);
      });
    }
  };
  api.onChange(({ object }) => {
    if (object.kind === 'Queue' || (object.kind === 'Pod' && object.metadata.name === 'web-0'))
      container.after(1, route);
  });
  container.after(1, route);
}
