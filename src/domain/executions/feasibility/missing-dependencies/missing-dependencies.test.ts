import { describe, expect, test } from 'vitest';
import { anObject, aWorkload } from '../../../../../test/support/objects.ts';
import type { KubeObject } from '../../../../api/object.ts';
import { missingInjectors } from '../../../data/platform/injectors.ts';
import { missingHosts } from './hosts.ts';

const till = anObject('Deployment', 'till/till', {
  spec: {
    template: {
      metadata: { labels: { 'keys.example/inject': 'yes' } },
      spec: { containers: [{ name: 'a' }] },
    },
  },
});
const namespace = anObject('Namespace', 'till', { metadata: { name: 'till', labels: { mesh: 'on' } } });
const onPods = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }];

const injector = (webhook: object): KubeObject =>
  anObject('MutatingWebhookConfiguration', 'injector', {
    apiVersion: 'admissionregistration.k8s.io/v1',
    webhooks: [
      { clientConfig: { service: { namespace: 'keys', name: 'injector' } }, rules: onPods, ...webhook },
    ],
  });

describe('an injector that is not replicated', () => {
  const missed = (webhook: object) => missingInjectors([till, namespace], [injector(webhook)], 'eu-north');

  test('is reported with the workload and the namespace to protect', () => {
    expect(missed({})).toEqual([
      {
        object: 'MutatingWebhookConfiguration.admissionregistration.k8s.io/injector',
        providedBy: 'keys',
        message:
          'it may modify the Pods of Deployment.apps/till/till, but is not replicated because its backend Service/keys/injector is not protected: in eu-north they will start without its changes',
        remedy: 'add keys to spec.resources.namespaces, or install it in eu-north',
      },
    ]);
  });

  test.each<[string, object, number]>([
    ['the labels of the Pods', { objectSelector: { matchLabels: { 'keys.example/inject': 'yes' } } }, 1],
    ['other labels', { objectSelector: { matchLabels: { 'keys.example/inject': 'no' } } }, 0],
    ['the labels of the namespace', { namespaceSelector: { matchLabels: { mesh: 'on' } } }, 1],
    ['another namespace', { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'x' } } }, 0],
    [
      'all namespaces but some',
      {
        namespaceSelector: {
          matchExpressions: [{ key: 'kubernetes.io/metadata.name', operator: 'NotIn', values: ['x'] }],
        },
      },
      1,
    ],
    ['Deployments', { rules: [{ ...onPods[0], apiGroups: ['apps'], resources: ['deployments'] }] }, 0],
    [
      'everything',
      { rules: [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: ['*'] }] },
      1,
    ],
    ['Pods that are deleted', { rules: [{ ...onPods[0], operations: ['DELETE'] }] }, 0],
  ])('is reported only if it matches the Pods, when it selects %s', (_what, webhook, times) => {
    expect(missed(webhook)).toHaveLength(times);
  });
});

describe('a host that is not replicated', () => {
  const places = { source: 'west', recovery: 'north', provider: 'eu-west-1' };
  const hosts = (...objects: readonly KubeObject[]) =>
    missingHosts(objects, places).map(({ object }) => object);
  const hostsInEnv = (name: string, value: string) =>
    hosts(aWorkload('Deployment', 'shop/web', { containers: [{ name: 'web', env: [{ name, value }] }] }));

  test.each([
    [
      'an external database',
      'DATABASE_URL',
      'postgres://app:pw@db.corp.example:5432/shop',
      ['db.corp.example'],
    ],
    ['a database by the name of its setting', 'DB_HOST', 'db.corp.example', ['db.corp.example']],
    [
      'a region-specific host name',
      'QUEUE',
      'https://sqs.eu-west-1.amazonaws.com/1/q',
      ['sqs.eu-west-1.amazonaws.com'],
    ],
    ['a private address', 'DB_HOST', '10.0.3.7', ['10.0.3.7']],
    ['any other site', 'PAY_URL', 'https://api.pay.example/v1', []],
    ['a Service of the cluster', 'DB_HOST', 'db.shop.svc.cluster.local', []],
    ['a Service in the same namespace', 'DB_HOST', 'db', []],
    ['a Service with its namespace', 'REDIS_URL', 'redis://cache.shop:6379', []],
    ['a Pod of a StatefulSet', 'MONGO_URL', 'mongodb://db-0.db:27017,db-1.db.shop:27017/', []],
    ['in another namespace', 'REDIS_URL', 'redis://cache.data:6379', ['cache.data']],
    ['the class of a driver', 'DB_DRIVER', 'org.postgresql.Driver', []],
    ['a site whose name has db in it', 'FEEDBACK_URL', 'https://feedback.example', []],
    ['a database in a text', 'SETTINGS', 'url: jdbc:postgresql://db.corp.example/shop', ['db.corp.example']],
    ['a range of addresses', 'NO_PROXY', '10.0.0.0/8,127.0.0.1', []],
    ['exempt from a proxy', 'NO_PROXY', '10.0.0.1', []],
    ['a manual', 'REDIS_DOCS_URL', 'https://redis.example/manual', []],
    ['a file', 'DB_SERVER_CERT', 'server.crt', []],
    ['a listen address', 'LISTEN_ADDR', '0.0.0.0:8080', []],
  ])('is classified correctly when it is %s', (_what, name, value, expected) => {
    expect(hostsInEnv(name, value)).toEqual(expected);
  });

  const inFile = (name: string, text: string) =>
    hosts(anObject('ConfigMap', 'shop/files', { data: { [name]: text } }));

  test.each([
    ['redis.conf', '# See https://redis.example.org/manual\nappendonly yes\n'],
    ['redis.conf', 'appendonly yes # replicaof 10.0.0.1 6379'],
    ['app.ini', '; url = mysql://db.corp.example\n'],
    ['app.js', '/*\n mysql://db.corp.example\n */\n// 10.0.0.1\n'],
    ['app.xml', '<a><!--\n mysql://db.corp.example --></a>'],
    ['init.sql', "-- db.corp.example:5432\nINSERT INTO a VALUES ('https://licence.example/by');"],
    ['postgresql.json', '{"datasource":"a","links":[{"url":"https://www.postgresql.example/"}]}'],
    ['app.yaml', 'database:\n  name: a\nsite:\n  url: https://www.shop.example\n'],
    ['app.py', 'DB_HOST = os.environ["DB_HOST"]\nREDIS_HOST = settings.cache\n'],
    ['README.md', 'Connect to mysql://db.corp.example'],
  ])('is not found in %s: %j', (name, text) => {
    expect(inFile(name, text)).toEqual([]);
  });

  test.each([
    ['app.yaml', 'database:\n  name: a\n  host: db.corp.example # primary\n'],
    ['app.yaml', 'elasticsearch:\n  hosts:\n  - https://db.corp.example\n'],
    ['app.yaml', 'paths:\n  /*: a\npeers:\n  - db.corp.example:5432\n'],
    ['app.ini', '[database]\r\nhost = db.corp.example\r\n'],
    ['app.json', '{"a":1,"dbHost":"db.corp.example"}'],
    ['app.py', 'DB_HOST = "db.corp.example"'],
    ['database.yml', 'host: db.corp.example'],
    ['run.sh', 'run \\\n  --db-host=db.corp.example\n'],
    ['run.sh', 'export URL=mysql://a:p#w@db.corp.example/a'],
  ])('is found in %s: %j', (name, text) => {
    expect(inFile(name, text)).toEqual(['db.corp.example']);
  });

  test('is found in a custom resource, unless the resource serves it', () => {
    const spec = {
      address: '10.0.0.1',
      triggers: [{ metadata: { bootstrapServers: 'mq.corp.example:9092' } }],
    };
    expect(hosts(anObject('Scaler', 'shop/a', { apiVersion: 'a.example/v1', spec }))).toEqual([
      'mq.corp.example',
    ]);
  });

  test('is found in ConfigMaps and Services, never in Secrets, and is reported once', () => {
    const url = 'mysql://db.corp.example:3306/shop';
    const missing = missingHosts(
      [
        anObject('ConfigMap', 'shop/settings', { data: { 'app.yaml': `database:\n  url: ${url}\n` } }),
        anObject('Service', 'shop/db', { spec: { type: 'ExternalName', externalName: 'db.corp.example' } }),
        anObject('Secret', 'shop/db', { stringData: { url: 'mysql://secret.example:3306' } }),
      ],
      places,
    );
    expect(missing).toEqual([
      {
        object: 'db.corp.example',
        message:
          'referenced by ConfigMap/shop/settings and 1 other object (data["app.yaml"]); it is outside the protected namespaces',
        remedy: expect.stringContaining('reachable from north'),
      },
    ]);
  });
});
