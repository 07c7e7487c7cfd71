import { describe, expect, test } from 'vitest';
import { anObject, aWorkload } from '../../../test/support/objects.ts';
import type { KubeObject } from '../../api/object.ts';
import { isolated } from './isolated.ts';

const NONE: ReadonlySet<string> = new Set();
const pods = (spec: object): KubeObject =>
  anObject('Deployment', 'shop/web', { spec: { template: { spec } } });

describe('in a drill is left out, with the reason,', () => {
  test.each<[string, KubeObject, string]>([
    ['what announces names', anObject('Ingress', 'shop/web'), 'announce'],
    ['a policy that would let something out', anObject('NetworkPolicy', 'shop/all'), 'add up'],
    [
      'a custom resource, which may stand for a bucket at work',
      anObject('Bucket', 'shop/orders', { apiVersion: 's3.aws.upbound.io/v1beta1' }),
      'same bucket',
    ],
    ['a Pod on the network of its node', pods({ hostNetwork: true }), 'network of their node'],
    [
      'a Pod that writes to a file server',
      pods({ volumes: [{ name: 'share', nfs: { server: 'files', path: '/' } }] }),
      'share (nfs)',
    ],
    [
      'a Pod that mounts a share by a driver',
      pods({ volumes: [{ name: 'share', csi: { driver: 'file.csi.azure.com' } }] }),
      'share (csi)',
    ],
  ])('%s', (_what, object, reason) => {
    expect(isolated(object, NONE)).toMatchObject({
      kind: 'left-out',
      reason: expect.stringContaining(reason),
    });
  });

  test('unless the user allows it, a custom resource', () => {
    const cluster = anObject('Cluster', 'shop/db', { apiVersion: 'postgresql.cnpg.io/v1' });
    expect(isolated(cluster, new Set(['Cluster.postgresql.cnpg.io'])).kind).toBe('isolated');
  });
});

describe('in a drill is restored, but', () => {
  const inDrill = (object: KubeObject): KubeObject | undefined => {
    const result = isolated(object, NONE);
    return result.kind === 'isolated' ? result.object : undefined;
  };

  test('a Service has no address and no port outside of the cluster', () => {
    const balanced = { type: 'LoadBalancer', loadBalancerIP: '192.0.2.1', ports: [{ port: 80 }] };
    expect(inDrill(anObject('Service', 'shop/web', { spec: balanced }))).toMatchObject({
      spec: { type: 'ClusterIP', ports: [{ port: 80 }] },
    });
    const onNodes = { type: 'NodePort', ports: [{ port: 80, nodePort: 30_080 }] };
    expect(inDrill(anObject('Service', 'shop/web', { spec: onNodes }))?.['spec']).toEqual({
      type: 'ClusterIP',
      ports: [{ port: 80 }],
    });
  });

  test('a CronJob is suspended', () => {
    expect(inDrill(anObject('CronJob', 'shop/bill', { spec: { schedule: '* * * * *' } }))).toMatchObject({
      spec: { suspend: true },
    });
  });

  test('an account has no identity at the cloud, and nothing holds up its removal', () => {
    const annotations = { 'eks.amazonaws.com/role-arn': 'arn:aws:iam::1:role/pay', note: 'stays' };
    const account = anObject('ServiceAccount', 'shop/pay', {
      metadata: { annotations, finalizers: ['a/b'] },
    });
    expect(inDrill(account)?.metadata).toEqual({
      namespace: 'shop',
      name: 'pay',
      annotations: { note: 'stays' },
    });
  });

  test('a Pod takes no port of its node', () => {
    const ports = [{ containerPort: 80, hostPort: 80 }];
    expect(inDrill(pods({ containers: [{ name: 'web', ports }] }))).toMatchObject({
      spec: { template: { spec: { containers: [{ name: 'web', ports: [{ containerPort: 80 }] }] } } },
    });
  });

  test('a Pod drives none away that is at work', () => {
    const spec = { priorityClassName: 'critical', containers: [] };
    expect(inDrill(pods(spec))).toMatchObject({ spec: { template: { spec: { containers: [] } } } });
    expect(JSON.stringify(inDrill(pods(spec)))).not.toContain('critical');
  });

  test('a claim asks for no certain volume', () => {
    const spec = { volumeName: 'pv-1', storageClassName: 'fast' };
    expect(inDrill(anObject('PersistentVolumeClaim', 'shop/db', { spec }))?.['spec']).toEqual({
      storageClassName: 'fast',
    });
  });

  test('an ordinary workload is as it was', () => {
    const web = aWorkload('Deployment', 'shop/web');
    expect(inDrill(web)).toEqual(web);
  });
});
