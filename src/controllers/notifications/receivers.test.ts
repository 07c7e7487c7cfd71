/** Delivery to loopback servers that behave like Slack, Teams, PagerDuty and Alertmanager. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { SERVER_CERTIFICATE } from '../../../test/support/kube/certificates.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { type MemoryCluster, memoryCluster } from '../../../test/support/memory-cluster.ts';
import { aSecret, type OperatorParts, startNotifier } from '../../../test/support/notify/operator.ts';
import {
  pagerDuty,
  ROUTING_KEY,
  type RunningService,
  type Service,
  SLACK_PATH,
  serve,
  slack,
  TEAMS_PATH,
  teams,
} from '../../../test/support/notify/services.ts';
import { anExecution, aRegion, aScenario } from '../../../test/support/notify/statuses.ts';
import type { KubeObject } from '../../api/object.ts';
import { TEST_ANNOTATION, testResultOf } from '../../api/v1alpha1/notification-test.ts';
import { minutes, toRfc3339 } from '../../domain/base/time.ts';

let cluster: MemoryCluster;
let clock = manualClock();
let running: RunningService[] = [];

beforeEach(() => {
  cluster = memoryCluster('objective', { '': ['ConfigMap', 'Secret'] });
  clock = manualClock();
  running = [];
});
afterEach(() => Promise.all(running.map((service) => service.close())));

async function started(...args: Parameters<typeof serve>): Promise<RunningService> {
  const service = await serve(...args);
  running.push(service);
  return service;
}
const operator = (parts?: OperatorParts) => startNotifier(cluster, clock, parts);
const receiver = (name: string, format?: string) => ({ name, webhook: { format, connectionSecret: name } });
const failed = aRegion('Failed', 0, 3);

/** Scenarios whose region has failed, unless they have another reason. */
const team = (namespace: string, count: number, parts = {}, reason = 'SourceFailed'): KubeObject[] =>
  Array.from({ length: count }, (_, index) => ({
    ...aScenario({ Replicated: [reason, 0], AutomaticFailover: ['ManualMode', 0] }, parts),
    metadata: { namespace, name: `app-${index}`, uid: `${namespace}-${index}` },
  }));

describe.each([
  ['Slack', slack, SLACK_PATH],
  ['Teams', teams, TEAMS_PATH],
])('%s', (format, service, path) => {
  it('refuses CloudEvents, and accepts its own format', async () => {
    const { url, accepted } = await started(service);
    cluster.put(aSecret('antipode/chat', { url: `${url}${path}\n` }), failed);

    await operator({ receivers: [receiver('chat')] }).reconcile();
    expect(accepted).toEqual([]);

    await operator({ receivers: [receiver('chat', format)] }).reconcile();
    expect(accepted).toHaveLength(1);
    expect(JSON.stringify(accepted)).toContain('[critical] Region failed: eu-west');
  });

  it('sends one message for each team, and collects those that follow it', async () => {
    const { url, accepted } = await started(service);
    const { reconcile } = operator({ receivers: [receiver('chat', format)] });
    cluster.put(aSecret('antipode/chat', { url: `${url}${path}` }), ...team('red', 50), ...team('blue', 2));
    await reconcile();
    expect(accepted.map((one) => [...new Set(JSON.stringify(one).match(/(red|blue)(?=\/)/g))])).toEqual([
      ['red'],
      ['blue'],
    ]);

    cluster.put(...team('red', 57));
    await reconcile();
    expect(accepted).toHaveLength(2);

    await clock.advance(minutes(1));
    await reconcile();
    expect(JSON.stringify(accepted.slice(2))).toContain('7 scenarios');
  });

  it('reports an outage once to a receiver that many scenarios name', async () => {
    const { url, accepted } = await started(service);
    cluster.put(
      aSecret('red/chat', { url: `${url}${path}` }),
      failed,
      ...team('red', 20, { notify: [receiver('chat', format)] }),
    );

    await operator().reconcile();
    await operator().reconcile();

    expect(accepted).toHaveLength(2);
  });
});

describe('PagerDuty', () => {
  const receivers = [receiver('pager', 'PagerDuty')];
  const open = new Map<string, string>();
  let isResponseLost = false;
  let service: RunningService;
  /** Restarts the operator each time. */
  const reconcileWith = (...objects: KubeObject[]) => {
    cluster.put(...objects);
    return operator({ receivers }).reconcile();
  };

  beforeEach(async () => {
    open.clear();
    isResponseLost = false;
    service = await started((body, request) => {
      const answer = pagerDuty(open)(body, request);
      return isResponseLost ? [504, ''] : answer;
    });
    cluster.put(aSecret('antipode/pager', { url: service.url, routingKey: ROUTING_KEY }), aScenario());
  });

  it('opens one alert for each team in an outage, until its last scenario is done', async () => {
    await reconcileWith(failed, ...team('red', 30), ...team('blue', 2));
    const keys = [...open.keys()];
    expect(keys).toHaveLength(3);

    await reconcileWith(...team('red', 29, {}, 'ExecutionRunning'));
    expect([...open.keys()]).toEqual(keys);

    await reconcileWith(...team('red', 30, {}, 'ExecutionRunning'));
    expect(open.size).toBe(2);
  });

  it('gets one trigger and one resolve for an outage, across restarts', async () => {
    await reconcileWith(failed);
    await reconcileWith(failed);
    expect([...open.values()]).toEqual([expect.stringContaining('eu-west has failed')]);
    await reconcileWith(aRegion('Healthy', 1));
    await reconcileWith();

    expect(open.size).toBe(0);
    expect(service.accepted).toMatchObject([
      { event_action: 'trigger', payload: { severity: 'critical' } },
      { event_action: 'resolve' },
    ]);
  });

  it('keeps the alert open while the state of the region is unknown', async () => {
    await reconcileWith(failed);
    await reconcileWith(aRegion('Unknown', 1));
    expect(open.size).toBe(1);
  });

  it('resolves an alert whose trigger arrived without a response', async () => {
    isResponseLost = true;
    await reconcileWith(failed);
    expect(open.size).toBe(1);
    isResponseLost = false;
    await reconcileWith(aRegion('Healthy', 1));
    expect(open.size).toBe(0);
  });

  it('keeps a failed failover open until a later one succeeds', async () => {
    await reconcileWith(anExecution({ phase: 'Failed', finished: 1 }));
    await clock.advance(minutes(48 * 60));
    await reconcileWith();
    expect([...open.values()]).toEqual([expect.stringContaining('failed at')]);
    await reconcileWith(anExecution({ name: 'again', phase: 'Succeeded', started: 2, finished: 3 }));
    expect(open.size).toBe(0);
  });

  it('resolves the alerts of a deleted region', async () => {
    await reconcileWith(failed);
    cluster.remove('RegionHealth.antipode.dev/eu-west');
    await reconcileWith();
    expect(service.accepted).toMatchObject([{ event_action: 'trigger' }, { event_action: 'resolve' }]);
  });
});

describe('a connection Secret', () => {
  const scenario = aScenario({}, { notify: [receiver('hook')] });
  const guarded: Service = (_body, { headers }) =>
    headers.authorization === 'Bearer hunter2' && headers['x-scope-orgid'] === 'shop' ? [204, ''] : [401, ''];

  it('supplies the token, headers and CA, and is read again for each delivery', async () => {
    const { url, accepted } = await started(guarded, { isTls: true });
    const values = { url, token: 'hunter2\n', headers: 'X-Scope-OrgID: shop\n' };
    cluster.put(scenario, failed, aSecret('dr/hook', values));
    const { reconcile, reasons } = operator();
    await reconcile();
    expect([accepted, reasons]).toEqual([[], ['NotificationDelayed']]);

    cluster.put(aSecret('dr/hook', { ...values, 'ca.crt': SERVER_CERTIFICATE }));
    await reconcile();
    expect(accepted).toHaveLength(1);
  });

  it("is read only from the scenario's namespace", async () => {
    const { url, accepted } = await started(() => [204, '']);
    cluster.put(scenario, failed, aSecret('antipode/hook', { url }));
    const { reconcile, output } = operator();
    await reconcile();
    expect(accepted).toEqual([]);
    expect(output.join()).toContain('Secret dr/hook does not exist');
  });

  it('must have a URL that the allowlist permits', async () => {
    const { url, accepted } = await started(() => [204, '']);
    cluster.put(scenario, failed, aSecret('dr/hook', { url: `${url}/hunter2` }));
    const { reconcile, reasons, output } = operator({ allowed: [`${url}/other`] });
    await reconcile();
    expect(accepted).toEqual([]);
    expect(reasons).toContain('ReceiverNotAllowed');
    expect(output.join()).not.toContain('hunter2');

    await operator({ allowed: [url] }).reconcile();
    expect(accepted).toHaveLength(1);
  });

  it('stays out of Events, logs and the ledger when the receiver echoes it', async () => {
    const { url } = await started((_body, request) => [
      404,
      `no_service ${request.url} ${request.headers.authorization}`,
    ]);
    cluster.put(scenario, failed, aSecret('dr/hook', { url: `${url}/hunter2`, token: 'hunter2' }));
    const { reconcile, output } = operator();
    await reconcile();
    const visible = JSON.stringify([output, cluster.all({ group: '', kind: 'ConfigMap' })]);
    expect(visible).toContain('status 404 (no_service)');
    expect(visible).not.toContain('hunter2');
  });
});

describe('Alertmanager replicas', () => {
  it('each get the alert, and one that was down gets the resolution later', async () => {
    let isDown = false;
    const first = await started(() => [200, '']);
    const second = await started(() => [isDown ? 503 : 200, ''], { host: '127.0.0.2', port: first.port });
    const { reconcile } = operator({
      receivers: [{ name: 'am', alertmanager: { url: `http://am.localhost:${first.port}` } }],
      addressesOf: async () => ['127.0.0.1', '127.0.0.2'],
    });
    cluster.put(failed);
    await reconcile();
    expect([first.accepted.length, second.accepted.length]).toEqual([1, 1]);

    isDown = true;
    await clock.advance(minutes(1));
    const endsAt = toRfc3339(clock.now());
    cluster.put(aRegion('Healthy', 1));
    // A backoff would let firing alerts expire on the healthy replica.
    expect(await reconcile()).toEqual([{ status: 'fulfilled', value: { kind: 'after', delay: minutes(1) } }]);
    isDown = false;
    await clock.advance(minutes(1));
    await reconcile();
    expect(second.accepted.at(-1)).toMatchObject([{ endsAt }]);
  });
});

describe('a test message', () => {
  const requested = (object: KubeObject, more: object = {}): KubeObject => {
    const annotations = {
      [TEST_ANNOTATION]: JSON.stringify({ id: 'a1', at: toRfc3339(clock.now()), ...more }),
    };
    return { ...object, metadata: { ...object.metadata, annotations } };
  };
  const answers = (where: string) => testResultOf(cluster.objects.get(`ConfigMap/${where}`))?.answers;

  it("goes once to each of a scenario's receivers, and their answers are published", async () => {
    const open = new Map<string, string>();
    const [chat, pager, am] = [
      await started(slack),
      await started(pagerDuty(open)),
      await started(() => [200, '']),
    ];
    const notify = [
      { ...receiver('chat', 'Slack'), order: 'AfterNames', events: ['NamesMoved'] },
      receiver('revoked', 'Slack'),
      receiver('pager', 'PagerDuty'),
      { name: 'am', alertmanager: { url: am.url } },
      { name: 'other', webhook: { url: am.url.replace('http', 'https') } },
    ];
    cluster.put(
      requested(aScenario({}, { notify })),
      aSecret('dr/chat', { url: `${chat.url}${SLACK_PATH}` }),
      aSecret('dr/revoked', { url: `${chat.url}/hunter2` }),
      aSecret('dr/pager', { url: pager.url, routingKey: ROUTING_KEY }),
    );
    const allowed = [chat.url, pager.url, am.url];
    await operator({ allowed }).reconcile();
    await operator({ allowed }).reconcile();

    expect(answers('dr/antipode-notification-test-shop')).toEqual([
      { receiver: 'chat', format: 'Slack', accepted: true, answer: 'responded with status 200' },
      {
        receiver: 'revoked',
        format: 'Slack',
        accepted: false,
        answer: 'responded with status 404 (no_service)',
      },
      { receiver: 'pager', format: 'PagerDuty', accepted: true, answer: 'responded with status 202' },
      { receiver: 'am', format: 'Alertmanager', accepted: true, answer: 'responded with status 200' },
      {
        receiver: 'other',
        format: 'CloudEvents',
        accepted: false,
        answer: expect.stringContaining('access.receivers'),
      },
    ]);
    expect([chat.accepted.length, pager.accepted.length, open.size]).toEqual([1, 2, 0]);
    expect(am.accepted).toMatchObject([[{ labels: { alertname: 'AntipodeTest', severity: 'info' } }]]);
  });

  it('goes to the chosen default receiver when a region carries the request', async () => {
    const { url, accepted } = await started(() => [204, '']);
    cluster.put(requested(aRegion('Healthy', 0), { receiver: 'b' }));
    await operator({ receivers: ['a', 'b'].map((name) => ({ name, webhook: { url } })) }).reconcile();
    expect(answers('antipode/antipode-notification-test')).toMatchObject([{ receiver: 'b', accepted: true }]);
    expect(accepted).toMatchObject([{ type: 'dev.antipode.test.v1' }]);
  });

  it('is not sent for a scenario that no region admits', async () => {
    const { url, accepted } = await started(() => [204, '']);
    cluster.put(requested(aScenario()), aRegion('Healthy', 0));
    await operator({ receivers: [{ name: 'a', webhook: { url } }], administrators: ['ops'] }).reconcile();
    expect(answers('dr/antipode-notification-test-shop')).toMatchObject([{ accepted: false }]);
    expect(accepted).toEqual([]);
  });

  it('is not sent for an old request', async () => {
    const { url, accepted } = await started(() => [204, '']);
    cluster.put(requested(aScenario()));
    await clock.advance(minutes(16));
    await operator({ receivers: [{ name: 'a', webhook: { url } }] }).reconcile();
    expect(accepted).toEqual([]);
  });
});
