import { expect, it } from 'vitest';
import { loadFixtures } from '../../../../test/precision/fixture.ts';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import type { KubeObject } from '../../../api/object.ts';
import { scanCluster } from './scan.ts';

const scan = (...objects: KubeObject[]) =>
  scanCluster([
    ...['shop', 'db', 'argocd', 'kube-system'].flatMap((name) => [
      anObject('Namespace', name),
      anObject('Service', `${name}/main`),
    ]),
    ...objects,
  ]);
const reading = (value: string) => [
  aWorkload('Deployment', 'shop/web', {
    containers: [{ name: 'main', envFrom: [{ secretRef: { name: 'web' } }] }],
  }),
  anObject('Secret', 'shop/web', { data: { DB_URL: btoa(value) } }),
];

it('separates applications from add-ons and the cluster itself', () => {
  expect(scan()).toMatchObject({
    applications: [{ name: 'shop' }, { name: 'db' }],
    addOns: ['argocd'],
  });
});

const plugin = aWorkload('DaemonSet', 'shop/driver', { containers: [{ args: ['--csi-address=/csi.sock'] }] });

it.each<[string, KubeObject[], string]>([
  ['shop', [plugin, anObject('PersistentVolumeClaim', 'shop/files')], 'shop/files'],
  ['shop', [plugin, aWorkload('Deployment', 'shop/web')], 'shop/web'],
  ['argocd', [aWorkload('Deployment', 'argocd/wiki')], 'argocd/wiki'],
  ['kube-system', [anObject('PersistentVolumeClaim', 'kube-system/registry')], 'kube-system/registry'],
])('does not suggest ignoring what shares %s with an add-on (%#)', (namespace, objects, named) => {
  const { addOns, undecided, applications } = scan(...objects);

  expect(addOns).not.toContain(namespace);
  expect(undecided).toEqual([namespace]);
  expect(applications.find(({ name }) => name === namespace)?.gaps[0]).toContain(named);
});

it.each([
  ['argo-cd', 'argocd'],
  ['flux', 'flux-system'],
  ['external-dns', 'external-dns'],
  ['gce-pd-csi', 'csi'],
])('suggests ignoring the chart %s', (chart, namespace) => {
  const objects = loadFixtures().find(({ name }) => name === chart)?.objects ?? [];

  expect(scanCluster(objects).addOns).toEqual([namespace]);
});

it.each([
  ['postgres://app:hunter2@main.db:5432/shop', ['db']],
  ['main-0.main.db.svc.cluster.local:5432', ['db']],
  ['http://main.shop.svc', []],
  ['https://kubernetes.default.svc', []],
  ['https://app:hunter2@example.com', []],
  ['postgres://app:hunter2@shop.abc.eu-west-1.rds.amazonaws.com/shop', []],
  ['correct.hunter2', []],
])('a Secret with %s calls %j, and reveals no password', (value, expected) => {
  const result = scan(...reading(value));

  expect(result.applications[0]?.calls.map(({ namespace }) => namespace)).toEqual(expected);
  expect(JSON.stringify(result)).not.toContain('hunter2');
});

it('announces the unsealing of Vault, but not of its injector', () => {
  const [shop] = scan(
    ...['vault', 'vault-k8s'].map((name) =>
      aWorkload('StatefulSet', `shop/${name}`, { containers: [{ image: `hashicorp/${name}:2` }] }),
    ),
  ).applications;

  expect(shop?.manualSteps).toEqual([expect.stringMatching(/shop\/vault: .*operator unseal/)]);
});

it('reports data that would be lost', () => {
  const [shop] = scan(
    anObject('PersistentVolumeClaim', 'shop/uploads'),
    aWorkload('Deployment', 'shop/cache', { containers: [{ name: 'main', image: 'redis:8' }] }),
    aWorkload('Deployment', 'shop/psql', { containers: [{ image: 'postgres', command: ['sleep', '1d'] }] }),
    aWorkload('Deployment', 'shop/proxy', {
      containers: [{ image: 'haproxy', ports: [{ containerPort: 6379 }] }],
    }),
    aWorkload('Deployment', 'shop/files', {
      containers: [{ name: 'main', volumeMounts: [{ name: 'data', mountPath: '/srv' }] }],
      volumes: [{ name: 'data', hostPath: { path: '/srv' } }],
    }),
  ).applications;

  expect(shop?.databases).toMatchObject([{ engine: 'redis' }]);
  expect(shop?.gaps).toEqual(
    ['uploads', 'cache', 'files'].map((name) => expect.stringContaining(`shop/${name}`)),
  );
});

it.each([
  ['postgresql', [{ name: 'PGDATA' }], 80],
  ['redis', [], 6379],
  ['mongodb', [], 27_017],
])('recognises %s in a renamed image by its variables or its Service', (engine, env, port) => {
  const labels = { app: 'db' };
  const [shop] = scan(
    anObject('PersistentVolumeClaim', 'shop/data'),
    anObject('Service', 'shop/db', { spec: { selector: labels, ports: [{ port }] } }),
    anObject('Service', 'shop/other', { spec: { selector: { app: 'other' }, ports: [{ port: 3306 }] } }),
    anObject('Pod', 'shop/db', {
      metadata: { labels },
      spec: {
        containers: [{ image: 'renamed', env }],
        volumes: [{ persistentVolumeClaim: { claimName: 'data' } }],
      },
    }),
  ).applications;

  expect(shop).toMatchObject({ databases: [{ engine }], gaps: [] });
  expect(shop?.pauses.some((text) => text.includes('mongodb'))).toBe(engine === 'mongodb');
});

it('finds a registry that the same cluster serves', () => {
  const [shop] = scan(
    aWorkload('Deployment', 'shop/web', {
      containers: [{ name: 'main', image: 'hub.example.test:443/web:1' }],
    }),
    { ...anObject('Ingress', 'db/hub'), spec: { rules: [{ host: 'hub.example.test' }] } },
  ).applications;

  expect(shop?.calls).toMatchObject([{ namespace: 'db' }]);
  expect(shop?.regionDependencies).toEqual([expect.stringContaining('hub.example.test')]);
});
