/** Creates a node that points to the test's fake kubelet, and Pods that appear to run on it. */
import type { LabCluster } from '../../../hack/lab/types.ts';
import { fieldsAt } from '../../../src/api/fields.ts';
import { type KubeObject } from '../../../src/api/object.ts';

export interface PodOnNode {
  readonly namespace: string;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly node: string;
}

export async function addNode(server: LabCluster, name: string, kubeletPort: number): Promise<void> {
  await apply(server, { apiVersion: 'v1', kind: 'Node', metadata: { name } });
  await pointToKubelet(server, name, kubeletPort);
}

async function pointToKubelet(server: LabCluster, name: string, kubeletPort: number): Promise<void> {
  await setStatus(server, ['node', name], {
    addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
    daemonEndpoints: { kubeletEndpoint: { Port: kubeletPort } },
  });
}

/** Points the lab's simulated nodes to the fake kubelet. @returns a function that undoes it */
export async function redirectNodes(server: LabCluster, kubeletPort: number): Promise<() => Promise<void>> {
  const { items }: { items: readonly KubeObject[] } = JSON.parse(
    await server.kubectl(['get', 'nodes', '-o', 'json']),
  );
  for (const { metadata } of items) await pointToKubelet(server, metadata.name, kubeletPort);
  return async () => {
    for (const node of items) {
      const { addresses = null, daemonEndpoints } = fieldsAt(node, 'status') ?? {};
      await setStatus(server, ['node', node.metadata.name], { addresses, daemonEndpoints });
    }
  };
}

export async function addRunningPod(
  server: LabCluster,
  { namespace, name, labels, node }: PodOnNode,
): Promise<void> {
  await apply(server, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace, name, labels },
    spec: {
      nodeName: node,
      automountServiceAccountToken: false,
      // Without this toleration the Pod would be evicted, because its node is not a real one.
      tolerations: [{ operator: 'Exists' }],
      containers: [{ name: 'db', image: 'registry.example/db:1' }],
    },
  });
  await setStatus(server, ['pod', name, '-n', namespace], { phase: 'Running' });
}

async function apply(server: LabCluster, object: object): Promise<void> {
  await server.kubectl(['apply', '--server-side', '-f', '-'], { input: JSON.stringify(object) });
}

async function setStatus(server: LabCluster, what: readonly string[], status: object): Promise<void> {
  const patch = ['--subresource=status', '--type=merge', '-p', JSON.stringify({ status })];
  await server.kubectl(['patch', ...what, ...patch]);
}
