import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import { anObject } from '../../../test/support/objects.ts';
import { partialCluster } from '../../../test/support/region.ts';
import type { KubeObject } from '../../api/object.ts';
import { verification } from '../../api/v1alpha1/dr-scenario-verification.ts';
import { seconds } from '../../domain/base/time.ts';
import type { Cluster, ExecResult, ServiceRequest } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { requestService, runCheck } from './check.ts';

const never = new AbortController().signal;
const type = (kind: string) => ({
  group: kind === 'Job' ? 'batch' : '',
  version: 'v1',
  resource: `${kind.toLowerCase()}s`,
  kind,
  namespaced: true,
  verbs: [],
});

function run(check: object, calls: Partial<Cluster>, object?: KubeObject) {
  const [parsed] = verification.parse({ checks: [{ name: 'it works', ...check }] }).checks;
  if (parsed === undefined) throw new Error('there is no check');
  const place = {
    target: partialCluster('eu-north', { discover: async () => [], ...calls }),
    namespaceOf: (namespace: string) => `drill-x1-${namespace}`,
    object: () => object,
  };
  return runCheck(parsed, seconds(30), place, never);
}

describe('a request to a Service', () => {
  const responding = (status: number, body = '') => ({
    proxyToService: async () => ({ status, text: body }),
  });

  it("is sent to the DR test's namespace, otherwise unchanged", async () => {
    const sent: ServiceRequest[] = [];
    const proxyToService = async (request: ServiceRequest) => {
      sent.push(request);
      return { status: 200, text: 'ok' };
    };
    const headers = [{ name: 'X-Test', value: 'yes' }];
    await run(
      { http: { service: 'shop/web:api', method: 'POST', path: '/o?a=1', headers, body: '{}' } },
      { proxyToService: proxyToService },
    );
    expect(sent).toMatchObject([
      {
        namespace: 'drill-x1-shop',
        service: 'web',
        port: 'api',
        path: '/o?a=1',
        headers: { 'X-Test': 'yes' },
        body: '{}',
      },
    ]);
  });

  it.each([
    ['any 2xx status', {}, responding(204), 'good'],
    ['an error status, which is retried', {}, responding(503, 'starting'), 'not-yet'],
    ['the expected status', { status: 401 }, responding(401), 'good'],
    ['a body that matches', { bodyMatches: '"id": *[0-9]+' }, responding(200, '{"id": 7}'), 'good'],
    ['a body that does not', { bodyMatches: 'id' }, responding(200, 'sorry'), 'not-yet'],
  ])('handles %s', async (_, expected, calls, kind) => {
    expect(await run({ http: { service: 'shop/web', expect: expected } }, calls)).toMatchObject({ kind });
  });

  it('is not blocked by catastrophic backtracking', async () => {
    const answer = await run(
      { http: { service: 'shop/web', expect: { bodyMatches: '(a+)+$' } } },
      responding(200, `${'a'.repeat(40)}b`),
    );
    expect(answer).toMatchObject({
      kind: 'not-yet',
      message: expect.stringContaining('simplify the expression'),
    });
  });
});

describe('a command', () => {
  const pod = anObject('Pod', 'drill-x1-shop/db-0', {
    spec: { containers: [{ name: 'db' }] },
    status: { phase: 'Running' },
  });
  const running = (result: ExecResult) => ({
    list: async () => ({ items: [pod], resourceVersion: '1' }),
    exec: async () => result,
  });
  const exec = { namespace: 'shop', podSelector: { app: 'db' }, command: ['check'] };

  it.each<[ExecResult, string]>([
    [{ kind: 'exited', code: 0, output: '' }, 'good'],
    [{ kind: 'exited', code: 1, output: 'no rows' }, 'not-yet'],
    [{ kind: 'not-started', message: 'no such file', output: '' }, 'bad'],
  ])('that has %j is %s', async (result, kind) => {
    expect(await run({ exec }, running(result))).toMatchObject({ kind });
  });
});

describe('a Job', () => {
  const job = { fromCronJob: 'shop/prices' };
  const template = { spec: { template: { spec: { containers: [] } } } };
  const cronJob = anObject('CronJob', 'drill-x1-shop/prices', { spec: { jobTemplate: template } });
  const ended = (condition: string) =>
    anObject('Job', 'drill-x1-shop/x', {
      status: { conditions: [{ type: condition, status: 'True', message: 'why' }] },
    });

  it("is created from the application's CronJob, and passes when it completes", async () => {
    const created: KubeObject[] = [];
    const calls = {
      discover: async () => [type('Job')],
      get: async () => undefined,
      create: async (object: KubeObject) => {
        created.push(object);
        return object;
      },
    };
    expect(await run({ job }, calls, cronJob)).toMatchObject({ kind: 'not-yet' });
    expect(created).toMatchObject([
      { kind: 'Job', metadata: { namespace: 'drill-x1-shop' }, spec: template.spec },
    ]);
    const seen = (condition: string) =>
      run({ job }, { ...calls, get: async () => ended(condition) }, cronJob);
    expect(await seen('Complete')).toMatchObject({ kind: 'good' });
    expect(await seen('Failed')).toMatchObject({ kind: 'bad', message: expect.stringContaining('why') });
  });

  it('fails immediately if the CronJob is not in the recovery point', async () => {
    expect(await run({ job }, {})).toMatchObject({
      kind: 'bad',
      message: expect.stringContaining('shop/prices'),
    });
  });
});

describe('request service', () => {
  const REQUEST: ServiceRequest = {
    namespace: 'drill-x1-shop',
    service: 'web',
    port: undefined,
    scheme: 'http',
    method: 'POST',
    path: '/orders?a=1',
    headers: { 'X-Test': 'yes' },
    body: '{"name": "$(HOME) \'ü"}',
    timeout: seconds(30),
  };

  /** A cluster whose Service has one named port, and whose helper Pod runs commands on this machine. */
  function region(port: number, proxyToService: Cluster['proxyToService']) {
    const slice = { ports: [{ name: 'http', port }], endpoints: [{ addresses: ['127.0.0.1'] }] };
    return partialCluster('eu-north', {
      discover: async () =>
        Object.entries({ Service: '', Pod: '', EndpointSlice: 'discovery.k8s.io' }).map(([kind, group]) => ({
          group,
          kind,
          version: 'v1',
          resource: kind,
          namespaced: true,
          verbs: [],
        })),
      get: async () =>
        anObject('Service', 'drill-x1-shop/web', { spec: { ports: [{ name: 'http', port: 80 }] } }),
      list: async ({ kind }) => ({ items: [anObject(kind, 'drill-x1/one', slice)], resourceVersion: '1' }),
      proxyToService,
      exec: (_, { command }) =>
        new Promise((resolve) => {
          execFile(process.execPath, command.slice(1), (error, stdout, stderr) =>
            resolve({ kind: 'exited', code: error ? 1 : 0, output: stderr || stdout }),
          );
        }),
    });
  }

  const blocked = () => Promise.reject(new KubeError('Unreachable', 'i/o timeout', { cluster: 'eu-north' }));

  it("uses a Service's only port, although it has a name", async () => {
    const cluster = region(1, async ({ port }) => ({ status: 200, text: `port ${port}` }));
    expect(await requestService(REQUEST, undefined, cluster, never)).toEqual({
      status: 200,
      text: 'port http',
    });
  });

  it('sends the request from the helper if the API server is blocked, and reports both failures', async () => {
    const server = createServer((request, response) => {
      const { method, url, headers } = request;
      void text(request).then((body) =>
        response.writeHead(201).end([method, url, headers['x-test'], body].join(' ')),
      );
    }).listen(0, '127.0.0.1');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    const cluster = region((server.address() as AddressInfo).port, blocked);

    expect(await requestService(REQUEST, 'drill-x1', cluster, never)).toEqual({
      status: 201,
      text: `POST /orders?a=1 yes ${REQUEST.body}`,
    });
    await once(server.close(), 'close');
    await expect(requestService(REQUEST, 'drill-x1', cluster, never)).rejects.toThrow(
      /i\/o timeout.*ECONNREFUSED/,
    );
  });
});
