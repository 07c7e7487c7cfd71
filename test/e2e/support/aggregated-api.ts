/** Serves an API group from this process, and registers it with a cluster's API server. */
import type { RequestListener } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { createAuthority, issueServer } from '../../../hack/lab/pki/certificate.ts';
import type { LabCluster } from '../../../hack/lab/types.ts';
import type { Fields } from '../../../src/api/fields.ts';
import { apply } from './antipode.ts';

interface Api {
  /** The name of its Service, in the namespace `default`. */
  readonly name: string;
  readonly group: string;
  readonly version: string;
  /** As discovery lists them. */
  readonly resources: readonly Fields[];
}

export interface AggregatedApi {
  remove(): Promise<void>;
}

/** Resolves when the API is available. @param answer receives every request except those for discovery */
export async function serveAggregatedApi(
  cluster: LabCluster,
  { name, group, version, resources }: Api,
  answer: RequestListener,
): Promise<AggregatedApi> {
  const validity = { notBefore: Date.now() - 86_400_000, notAfter: Date.now() + 86_400_000 };
  const { certificate, key } = issueServer(
    createAuthority(`${name}-authority`, validity),
    { commonName: name },
    { names: ['localhost'], addresses: ['127.0.0.1'] },
    validity,
  );
  const groupVersion = `${group}/${version}`;
  const discovery = JSON.stringify({ kind: 'APIResourceList', apiVersion: 'v1', groupVersion, resources });
  const server = createServer({ cert: certificate, key }, (request, response) => {
    if (request.url?.split('?')[0] === `/apis/${groupVersion}`)
      response.writeHead(200, { 'content-type': 'application/json' }).end(discovery);
    else answer(request, response);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const service = { namespace: 'default', name };
  const registration = `apiservice/${version}.${group}`;
  await apply(cluster, [
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: service,
      spec: { type: 'ExternalName', externalName: 'localhost' },
    },
    {
      apiVersion: 'apiregistration.k8s.io/v1',
      kind: 'APIService',
      metadata: { name: `${version}.${group}` },
      spec: {
        group,
        version,
        groupPriorityMinimum: 1000,
        versionPriority: 15,
        insecureSkipTLSVerify: true,
        service: { ...service, port },
      },
    },
  ]);
  await cluster.kubectl(['wait', '--for=condition=Available', '--timeout=120s', registration]);
  return {
    remove: async () => {
      await cluster.kubectl(['-n', 'default', 'delete', registration, `service/${name}`]);
      server.closeAllConnections();
      await new Promise<void>((resolve) => server.close(() => resolve()));
    },
  };
}
