/** KubeVirt's API without its controllers: schemaless CRDs, and an aggregated API that records the requested actions. */
import { text } from 'node:stream/consumers';
import type { LabCluster } from '../../../hack/lab/types.ts';
import { apply } from '../engine/support.ts';
import { serveAggregatedApi } from '../support/aggregated-api.ts';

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
  const actions: string[] = [];
  const api = { name: 'virt-api', group: GROUP, version: 'v1', resources: [] };
  const server = await serveAggregatedApi(cluster, api, (request, response) => {
    const { method, url = '' } = request;
    if (method !== 'PUT') return void response.writeHead(404).end();
    void text(request).then((body) => {
      actions.push(`${url.split('/').slice(-3).join('/')} ${body}`);
      return response.writeHead(202).end();
    });
  });
  await apply(cluster, ...CRDS);
  const crds = CRDS.map(({ metadata }) => `crd/${metadata.name}`);
  await cluster.kubectl(['wait', '--for=condition=Established', '--timeout=120s', ...crds]);
  return {
    actions,
    remove: async () => {
      await server.remove();
      await cluster.kubectl(['delete', ...crds]);
    },
  };
}
