import { describe, expect, it } from 'vitest';
import { anObject } from '../../test/support/objects.ts';
import { partialCluster } from '../../test/support/region.ts';
import type { KubeObject } from '../api/object.ts';
import { verification } from '../api/v1alpha1/dr-scenario-verification.ts';
import { seconds } from '../domain/time.ts';
import type { Cluster, ExecResult, ServiceRequest } from '../kube/cluster.ts';
import { ask } from './check.ts';

const never = new AbortController().signal;
const type = (kind: string) => ({
  group: kind === 'Job' ? 'batch' : '',
  version: 'v1',
  resource: `${kind.toLowerCase()}s`,
  kind,
  namespaced: true,
  verbs: [],
});

function asking(check: object, calls: Partial<Cluster>, object?: KubeObject) {
  const [parsed] = verification.parse({ checks: [{ name: 'it works', ...check }] }).checks;
  if (parsed === undefined) throw new Error('there is no check');
  const place = {
    target: partialCluster('eu-north', calls),
    namespaceOf: (namespace: string) => `drill-x1-${namespace}`,
    object: () => object,
  };
  return ask(parsed, seconds(30), place, never);
}

describe('a request to a Service', () => {
  const answering = (status: number, text = '') => ({ askService: async () => ({ status, text }) });

  it('goes to the namespace of the drill, as its user wrote it', async () => {
    const sent: ServiceRequest[] = [];
    const askService = async (request: ServiceRequest) => {
      sent.push(request);
      return { status: 200, text: 'ok' };
    };
    const headers = [{ name: 'X-Test', value: 'yes' }];
    await asking(
      { http: { service: 'shop/web:api', method: 'POST', path: '/o?a=1', headers, body: '{}' } },
      { askService },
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
    ['any good status', {}, answering(204), 'good'],
    ['a bad one, which may be better later', {}, answering(503, 'starting'), 'not-yet'],
    ['the one that is expected', { status: 401 }, answering(401), 'good'],
    ['a body that matches', { bodyMatches: '"id": *[0-9]+' }, answering(200, '{"id": 7}'), 'good'],
    ['a body that does not', { bodyMatches: 'id' }, answering(200, 'sorry'), 'not-yet'],
  ])('is answered by %s', async (_, expected, calls, kind) => {
    expect(await asking({ http: { service: 'shop/web', expect: expected } }, calls)).toMatchObject({ kind });
  });

  it('is not held up by an expression that never ends', async () => {
    const answer = await asking(
      { http: { service: 'shop/web', expect: { bodyMatches: '(a+)+$' } } },
      answering(200, `${'a'.repeat(40)}b`),
    );
    expect(answer).toMatchObject({ kind: 'not-yet', message: expect.stringContaining('write that simpler') });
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
    expect(await asking({ exec }, running(result))).toMatchObject({ kind });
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

  it('is made of a CronJob of the application, and good when it completes', async () => {
    const made: KubeObject[] = [];
    const calls = {
      discover: async () => [type('Job')],
      get: async () => undefined,
      create: async (object: KubeObject) => {
        made.push(object);
        return object;
      },
    };
    expect(await asking({ job }, calls, cronJob)).toMatchObject({ kind: 'not-yet' });
    expect(made).toMatchObject([
      { kind: 'Job', metadata: { namespace: 'drill-x1-shop' }, spec: template.spec },
    ]);
    const seen = (condition: string) =>
      asking({ job }, { ...calls, get: async () => ended(condition) }, cronJob);
    expect(await seen('Complete')).toMatchObject({ kind: 'good' });
    expect(await seen('Failed')).toMatchObject({ kind: 'bad', message: expect.stringContaining('why') });
  });

  it('that the recovery point does not have is told at once', async () => {
    expect(await asking({ job }, {})).toMatchObject({
      kind: 'bad',
      message: expect.stringContaining('shop/prices'),
    });
  });
});
