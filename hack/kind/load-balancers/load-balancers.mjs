// A minimal load balancer controller. It assigns the node's address to each LoadBalancer Service, and kube-proxy
// then serves its ports. Two Services with the same port would conflict.
import { readFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';

const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port, NODE_ADDRESS: ip } = process.env;

async function request(path, options = {}) {
  const token = readFileSync('/var/run/secrets/kubernetes.io/serviceaccount/token', 'utf8');
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/merge-patch+json' };
  const answer = await fetch(`https://${host}:${port}/api/v1/${path}`, { ...options, headers });
  if (!answer.ok) throw new Error(`${path}: ${answer.status} ${await answer.text()}`);
  return answer.json();
}

for (;;) {
  try {
    const { items } = await request('services');
    for (const { metadata, spec, status } of items) {
      if (spec.type !== 'LoadBalancer' || status.loadBalancer?.ingress !== undefined) continue;
      const body = JSON.stringify({ status: { loadBalancer: { ingress: [{ ip }] } } });
      await request(`namespaces/${metadata.namespace}/services/${metadata.name}/status`, { method: 'PATCH', body });
      console.log(`${metadata.namespace}/${metadata.name} has ${ip}`);
    }
  } catch (error) {
    console.error(String(error));
  }
  await setTimeout(1000);
}
