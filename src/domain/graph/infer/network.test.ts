import { expect, it } from 'vitest';
import { references } from '../../../../test/support/graph/references.ts';
import { anObject } from '../../../../test/support/objects.ts';
import type { KubeObject } from '../../../api/object.ts';
import { refKey } from '../../../api/object.ts';

const istio = (kind: string, spec: object) =>
  anObject(kind, 'shop/x', { apiVersion: 'networking.istio.io/v1', spec });

it.each<[string, KubeObject, readonly string[]]>([
  [
    'a VirtualService',
    istio('VirtualService', {
      gateways: ['mesh', 'front', 'edge/public'],
      http: [{ route: [{ destination: { host: 'web' } }], mirror: { host: 'test.lab.svc.cluster.local' } }],
      tcp: [{ route: [{ destination: { host: 'www.example.com' } }] }],
    }),
    [
      'Gateway.networking.istio.io/edge/public',
      'Gateway.networking.istio.io/shop/front',
      'Service/lab/test',
      'Service/shop/web',
    ],
  ],
  ['a DestinationRule', istio('DestinationRule', { host: 'web' }), ['Service/shop/web']],
  [
    'a Gateway',
    istio('Gateway', { servers: [{ tls: { credentialName: 'tls' } }, { port: {} }] }),
    ['Secret/shop/tls'],
  ],
])('finds the Istio references of %s', (_, object, keys) => {
  const { missing } = references([object], { infer: true });

  expect(missing.filter(({ rule }) => rule.startsWith('istio')).map(({ to }) => refKey(to))).toEqual(keys);
});
