import { expect, test } from 'vitest';
import { anObject } from '../../../test/support/objects.ts';
import { partialCluster } from '../../../test/support/region.ts';
import type { KubeObject } from '../../api/object.ts';
import { KubeError, type KubeErrorCode } from '../../system/kube/errors.ts';
import { offerChoices } from './offer-choices.ts';

const cluster = partialCluster('north', {
  get: async (_, { name }) => (name === 'node-1' ? anObject('Node', name) : undefined),
});
const { signal } = new AbortController();

/** Returns the spec that is accepted by a server which refuses each text with the given message. */
async function accepted(
  object: KubeObject,
  refusals: Record<string, string>,
  code: KubeErrorCode = 'Invalid',
) {
  const write = async ({ spec }: KubeObject): Promise<unknown> => {
    const refusal = Object.entries(refusals).find(([text]) => JSON.stringify(spec).includes(text));
    if (refusal !== undefined)
      throw new KubeError(code, refusal[1], {
        cluster: 'north',
        ...(code === 'Forbidden' && { denial: 'admission' }),
      });
    return spec;
  };
  return offerChoices(cluster, object, write, signal);
}

const service = (spec: object): KubeObject => anObject('Service', 'shop/door', { spec });

test('only the node ports that are taken are dropped', async () => {
  const ports = [30080, 30443, 30444].map((nodePort) => ({ nodePort }));
  const refusals = { 30080: 'spec.ports[0].nodePort: Invalid', 30444: 'spec.ports[2].nodePort: Invalid' };
  expect(await accepted(service({ ports }), refusals)).toEqual({ ports: [{}, { nodePort: 30443 }, {}] });
});

test('only a PVC that names its volume goes without a data source that a webhook denies', async () => {
  const pvc = (spec: object) =>
    anObject('PersistentVolumeClaim', 'shop/a', { spec: { dataSource: { name: 'gone' }, ...spec } });
  const refusals = { gone: 'no such snapshot' };
  expect(await accepted(pvc({ volumeName: 'v' }), refusals, 'Forbidden')).toEqual({ volumeName: 'v' });
  await expect(accepted(pvc({}), refusals, 'Forbidden')).rejects.toThrow('no such snapshot');
});

test('a cluster IP outside the range is dropped, and the families stay', async () => {
  const spec = { clusterIP: '10.0.0.9', clusterIPs: ['10.0.0.9'], ipFamilies: ['IPv4'] };
  const refusals = { '10.0.0.9': 'spec.clusterIPs: Invalid value: failed to allocate IP' };
  expect(await accepted(service(spec), refusals)).toEqual({ ipFamilies: ['IPv4'] });
});

test('a single-stack cluster gets a dual-stack Service without its families and policy', async () => {
  const spec = { clusterIP: 'None', ipFamilies: ['IPv6', 'IPv4'], ipFamilyPolicy: 'RequireDualStack' };
  const refusals = { Require: 'spec.ipFamilyPolicy: Invalid', IPv6: 'spec.ipFamilies[0]: Invalid' };
  expect(await accepted(service(spec), refusals)).toEqual({ clusterIP: 'None' });
});

test('a health check port that is taken is dropped', async () => {
  const refusals = {
    30001: 'Internal error occurred: failed to allocate requested HealthCheck NodePort 30001',
  };
  expect(await accepted(service({ healthCheckNodePort: 30001 }), refusals, 'Unavailable')).toEqual({});
});

test.each([
  [{ ports: [{ port: 81 }] }, 'spec.ports[0].nodePort: Invalid value'],
  [{ clusterIP: 'None' }, 'spec.clusterIPs[0]: may not change once set'],
])('an error that no choice explains is thrown', async (spec, message) => {
  await expect(accepted(service(spec), { '{': message })).rejects.toThrow(message);
});

test.each([
  ['node-1', { nodeName: 'node-1' }],
  ['node-2', {}],
])('a Pod keeps %s only if the target has that node', async (nodeName, spec) => {
  expect(await accepted(anObject('Pod', 'shop/a', { spec: { nodeName } }), {})).toEqual(spec);
});
