/** Tests the lab's Pods that are more than a simulated status: those that run a command or serve requests. */
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';

const NAMESPACE = 'lab-pods';
const POLICIES = 'lab.antipode.dev/policies';
const WAIT = { timeout: 120_000, interval: 200 };
let lab: Lab;
beforeAll(async () => {
  lab = await getLab();
  await apply(lab.source, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } });
});
afterAll(async () => {
  await lab.source.kubectl(['annotate', 'namespace', 'kube-system', `${POLICIES}-`]);
  await lab.source.kubectl(['delete', 'namespace', NAMESPACE, '--ignore-not-found', '--wait=false']);
});

test('a probe Pod runs, and a NetworkPolicy blocks its egress unless the cluster ignores policies', async () => {
  await apply(lab.source, probe('free'));
  expect(await endOf('free')).toEqual({ phase: 'Succeeded' });

  await apply(lab.source, {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: 'isolated', namespace: NAMESPACE },
    spec: { podSelector: {}, policyTypes: ['Egress'] },
  });
  await apply(lab.source, probe('isolated'));
  expect(await endOf('isolated')).toEqual({ phase: 'Failed', message: 'no answer: ENETUNREACH\n' });

  await lab.source.kubectl(['annotate', 'namespace', 'kube-system', `${POLICIES}=ignored`]);
  await apply(lab.source, probe('ignored'));
  expect(await endOf('ignored')).toEqual({ phase: 'Succeeded' });
});

test('a Pod annotated with a local port serves through its Service, and any other Pod refuses connections', async () => {
  const server = createServer((request, response) => response.end(`web at ${request.url}`));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  await apply(lab.source, web('answers', { 'lab.antipode.dev/answered-by': String(port) }));
  await apply(lab.source, web('silent', {}));
  for (const name of ['answers', 'silent']) {
    await apply(lab.source, {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name, namespace: NAMESPACE },
      spec: { selector: { app: name }, ports: [{ port: 80 }] },
    });
  }

  await vi.waitFor(async () => expect(await getOrders('services/answers:80')).toBe('web at /orders'), WAIT);
  await vi.waitFor(() => expect(getOrders('services/silent:80')).rejects.toThrow(/connection refused/), WAIT);
  expect(await getOrders('pods/answers:8080')).toBe('web at /orders');

  server.close();
});

async function getOrders(what: string): Promise<string> {
  return lab.source.kubectl(['get', '--raw', `/api/v1/namespaces/${NAMESPACE}/${what}/proxy/orders`]);
}

function web(name: string, annotations: Readonly<Record<string, string>>): object {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: NAMESPACE, labels: { app: name }, annotations },
    spec: { containers: [{ name: 'web', image: 'web' }] },
  };
}

async function apply(cluster: LabCluster, object: object): Promise<void> {
  await cluster.kubectl(['apply', '-f', '-'], { input: JSON.stringify(object) });
}

/** Fails unless it can connect to the API server. */
function probe(name: string): object {
  const script = `const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env;
    require('net').connect(port, host, () => process.exit())
      .on('error', ({ code }) => { console.log('no answer: ' + code); process.exit(1); })`;
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: NAMESPACE, labels: { 'antipode.dev/drill-probe': name } },
    spec: {
      restartPolicy: 'Never',
      initContainers: [{ name: 'first', image: 'node', command: ['node', '-e', '0'] }],
      containers: [
        {
          name: 'ask',
          image: 'node',
          command: ['node', '-e', script],
          terminationMessagePolicy: 'FallbackToLogsOnError',
        },
      ],
    },
  };
}

async function endOf(pod: string): Promise<{ readonly phase: string; readonly message?: string }> {
  return vi.waitFor(async () => {
    const { status } = JSON.parse(
      await lab.source.kubectl(['get', 'pod', pod, '-n', NAMESPACE, '-o', 'json']),
    );
    expect(['Succeeded', 'Failed']).toContain(status.phase);
    const { message } = status.containerStatuses[0].state.terminated;
    return { phase: status.phase, ...(message === undefined ? {} : { message }) };
  }, WAIT);
}
