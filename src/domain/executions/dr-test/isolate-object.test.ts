import { describe, expect, it, test } from 'vitest';
import { aDataVolume, aVm, MAC } from '../../../../test/support/kubevirt.ts';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import type { KubeObject } from '../../../api/object.ts';
import { VM } from '../../objects/kubevirt/kinds.ts';
import { isolated } from './isolate-object.ts';

const NONE: ReadonlySet<string> = new Set();
const pods = (spec: object): KubeObject =>
  anObject('Deployment', 'shop/web', { spec: { template: { spec } } });

describe('a DR test omits, with a reason,', () => {
  test.each<[string, KubeObject, string]>([
    ['an object that publishes hostnames', anObject('Ingress', 'shop/web'), 'publish'],
    ['a policy that could allow egress', anObject('NetworkPolicy', 'shop/all'), 'additive'],
    [
      'a custom resource, which may represent a production bucket',
      anObject('Bucket', 'shop/orders', { apiVersion: 's3.aws.upbound.io/v1beta1' }),
      'same bucket',
    ],
    ['a Pod on the host network', pods({ hostNetwork: true }), 'host network'],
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

  test('a custom resource only if the user has not allowed its kind', () => {
    const cluster = anObject('Cluster', 'shop/db', { apiVersion: 'postgresql.cnpg.io/v1' });
    expect(isolated(cluster, new Set(['Cluster.postgresql.cnpg.io'])).kind).toBe('isolated');
  });
});

describe('in a DR test', () => {
  const inDrTest = (object: KubeObject): KubeObject | undefined => {
    const result = isolated(object, NONE);
    return result.kind === 'isolated' ? result.object : undefined;
  };

  test('a Service has no address and no port outside of the cluster', () => {
    const balanced = { type: 'LoadBalancer', loadBalancerIP: '192.0.2.1', ports: [{ port: 80 }] };
    expect(inDrTest(anObject('Service', 'shop/web', { spec: balanced }))).toMatchObject({
      spec: { type: 'ClusterIP', ports: [{ port: 80 }] },
    });
    const onNodes = { type: 'NodePort', ports: [{ port: 80, nodePort: 30_080 }] };
    expect(inDrTest(anObject('Service', 'shop/web', { spec: onNodes }))?.['spec']).toEqual({
      type: 'ClusterIP',
      ports: [{ port: 80 }],
    });
  });

  test('a CronJob is suspended', () => {
    expect(inDrTest(anObject('CronJob', 'shop/bill', { spec: { schedule: '* * * * *' } }))).toMatchObject({
      spec: { suspend: true },
    });
  });

  test('a ServiceAccount loses its cloud identity and finalizers', () => {
    const annotations = { 'eks.amazonaws.com/role-arn': 'arn:aws:iam::1:role/pay', note: 'stays' };
    const account = anObject('ServiceAccount', 'shop/pay', {
      metadata: { annotations, finalizers: ['a/b'] },
    });
    expect(inDrTest(account)?.metadata).toEqual({
      namespace: 'shop',
      name: 'pay',
      annotations: { note: 'stays' },
    });
  });

  test('a Pod has no host ports', () => {
    const ports = [{ containerPort: 80, hostPort: 80 }];
    expect(inDrTest(pods({ containers: [{ name: 'web', ports }] }))).toMatchObject({
      spec: { template: { spec: { containers: [{ name: 'web', ports: [{ containerPort: 80 }] }] } } },
    });
  });

  test('a Pod cannot preempt production Pods', () => {
    const spec = { priorityClassName: 'critical', containers: [] };
    expect(inDrTest(pods(spec))).toMatchObject({ spec: { template: { spec: { containers: [] } } } });
    expect(JSON.stringify(inDrTest(pods(spec)))).not.toContain('critical');
  });

  test.each([
    [{ exec: { command: ['drain'] } }, 1],
    [{ sleep: { seconds: 15 } }, 15],
  ])('a Pod with the stop hook %j gets a grace period of %d s', (preStop, seconds) => {
    const spec = { terminationGracePeriodSeconds: 600, containers: [{ lifecycle: { preStop } }] };
    expect(inDrTest(pods(spec))).toMatchObject({
      spec: { template: { spec: { terminationGracePeriodSeconds: seconds } } },
    });
  });

  test('a PVC is not bound to a specific volume', () => {
    const spec = { volumeName: 'pv-1', storageClassName: 'fast' };
    expect(inDrTest(anObject('PersistentVolumeClaim', 'shop/db', { spec }))?.['spec']).toEqual({
      storageClassName: 'fast',
    });
  });

  test('an ordinary workload is unchanged', () => {
    const web = aWorkload('Deployment', 'shop/web');
    expect(inDrTest(web)).toEqual(web);
  });
});

const inTest = (template: object) => isolated(aVm('shop/db', { template }), new Set([VM]));

it('keeps its disks and the Pod network, without its MAC address', () => {
  const volumes = [
    { name: 'root', dataVolume: { name: 'root' } },
    { name: 'init', cloudInitNoCloud: {} },
  ];
  const [pod, vlan] = [
    { name: 'pod', pod: {} },
    { name: 'vlan', multus: { networkName: 'production' } },
  ];
  const interfaces = [
    { name: 'vlan', bridge: {} },
    { name: 'pod', macAddress: MAC },
  ];

  expect(inTest({ volumes, networks: [vlan, pod], domain: { devices: { interfaces } } })).toHaveProperty(
    'object.spec.template.spec',
    { volumes, networks: [pod], domain: { devices: { interfaces: [{ name: 'pod' }] } } },
  );
});

it.each([
  { volumes: [{ name: 'root', hostDisk: {} }] },
  { domain: { devices: { hostDevices: [{ name: 'nic' }] } } },
])('is omitted with %j', (template) => {
  expect(inTest(template).kind).toBe('left-out');
});

it('has its DataVolumes only if VMs are allowed', () => {
  expect([[VM], []].map((kinds) => isolated(aDataVolume('shop/root'), new Set(kinds)).kind)).toEqual([
    'isolated',
    'left-out',
  ]);
});
