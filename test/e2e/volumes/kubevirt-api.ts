/** KubeVirt's API without its controllers: schemaless CRDs, and an aggregated API that records the requested actions. */
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { createAuthority, issueServer } from '../../../hack/lab/pki/certificate.ts';
import type { LabCluster } from '../../../hack/lab/types.ts';
import { apply } from '../engine/support.ts';

const GROUP = 'subresources.kubevirt.io';

const crd = (kind: string, group: string, version: string, scope = 'Namespaced') => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `${kind.toLowerCase()}s.${group}` },
  spec: {
    group,
    scope,
    names: { kind, plural: `${kind.toLowerCase()}s` },
    versions: [
      {
        name: version,
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
});

const CRDS = [
  crd('VirtualMachine', 'kubevirt.io', 'v1'),
  crd('VirtualMachineInstance', 'kubevirt.io', 'v1'),
  crd('DataVolume', 'cdi.kubevirt.io', 'v1beta1'),
];

export interface KubeVirtApi {
  /** The requests received, as `<resource>/<name>/<subresource> <body>`. */
  readonly actions: string[];
  remove(): Promise<void>;
}

export async function serveKubeVirt(cluster: LabCluster): Promise<KubeVirtApi> {
  const validity = { notBefore: Date.now() - 86_400_000, notAfter: Date.now() + 86_400_000 };
  const { certificate, key } = issueServer(
    createAuthority('virt-api-authority', validity),
    { commonName: 'virt-api' },
    { names: ['localhost'], addresses: ['127.0.0.1'] },
    validity,
  );
  const actions: string[] = [];
  const server = createServer({ cert: certificate, key }, (request, response) => {
    const { method, url = '' } = request;
    if (method === 'PUT') {
      void text(request).then((body) => {
        actions.push(`${url.split('/').slice(-3).join('/')} ${body}`);
        return response.writeHead(202).end();
      });
    } else if (url.split('?')[0] === `/apis/${GROUP}/v1`) {
      const list = { kind: 'APIResourceList', apiVersion: 'v1', groupVersion: `${GROUP}/v1`, resources: [] };
      response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(list));
    } else response.writeHead(404).end();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const service = { namespace: 'default', name: 'virt-api' };
  const api = `apiservice/v1.${GROUP}`;
  await apply(
    cluster,
    ...CRDS,
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: service,
      spec: { type: 'ExternalName', externalName: 'localhost' },
    },
    {
      apiVersion: 'apiregistration.k8s.io/v1',
      kind: 'APIService',
      metadata: { name: `v1.${GROUP}` },
      spec: {
        group: GROUP,
        version: 'v1',
        groupPriorityMinimum: 1000,
        versionPriority: 15,
        insecureSkipTLSVerify: true,
        service: { ...service, port },
      },
    },
  );
  const crds = CRDS.map(({ metadata }) => `crd/${metadata.name}`);
  await cluster.kubectl(['wait', '--for=condition=Established', '--timeout=120s', ...crds]);
  await cluster.kubectl(['wait', '--for=condition=Available', '--timeout=120s', api]);
  return {
    actions,
    remove: async () => {
      await cluster.kubectl(['-n', 'default', 'delete', api, `service/${service.name}`, ...crds]);
      server.closeAllConnections();
      await new Promise<void>((resolve) => server.close(() => resolve()));
    },
  };
}
