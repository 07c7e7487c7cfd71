import { beforeEach, describe, expect, it } from 'vitest';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { type MemoryCluster, memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anExecution, aRegion, aScenario } from '../../../test/support/notify/statuses.ts';
import { anObject } from '../../../test/support/objects.ts';
import { silent } from '../../../test/support/silent-log.ts';
import type { KubeObject } from '../../api/object.ts';
import { notify, type Receiver } from '../../api/v1alpha1/dr-scenario-notify.ts';
import { minutes } from '../../domain/base/time.ts';
import { OPEN_TO_ALL } from '../../domain/records/access/grant.ts';
import { notificationsOf } from '../../domain/views/notify/from-status.ts';
import type { Message, Posted } from '../../reporting/notify/post.ts';
import { keyFromText, type Reconcile } from '../../system/kube/controller/reconciler.ts';
import { audienceOf } from './audience.ts';
import { connector } from './connect.ts';
import { deliveryReconciler } from './deliver.ts';
import { createLedger } from './ledger-config-map.ts';
import { detectionReconciler } from './notifications.ts';

const never = new AbortController().signal;
const webhook = { url: 'https://hooks.example.com/dr' };
const KEY = `whsec_${Buffer.alloc(32, 7).toString('base64')}`;

let cluster: MemoryCluster;
let clock = manualClock();
let scenario = aScenario();
let others: readonly KubeObject[] = [];
let byDefault: readonly Receiver[] = [];
let allowed: readonly string[] | undefined;
let answer: Posted = { kind: 'taken', status: 200 };
let posted: Message[] = [];
let events: string[] = [];

beforeEach(() => {
  cluster = memoryCluster('objective', { '': ['ConfigMap', 'Secret'] });
  clock = manualClock();
  scenario = aScenario();
  others = [];
  byDefault = notify.parse([{ name: 'pager', webhook }]);
  allowed = undefined;
  answer = { kind: 'taken', status: 200 };
  posted = [];
  events = [];
});

/** A newly started operator, whose only state is what the cluster stores. */
function started(): { reconcile: () => Promise<unknown> } {
  const of = (kind: string) => () => others.filter((object) => object.kind === kind);
  const watched = { regions: of('RegionHealth'), scenarios: () => [scenario], executions: of('DRExecution') };
  const ledger = createLedger({ objective: cluster.cluster, namespace: 'antipode' });
  const waiting = new Set<string>();
  const record = (_object: KubeObject, _type: string, reason: string) => void events.push(reason);
  const common = {
    objective: cluster.cluster,
    namespace: 'antipode',
    watched,
    notify: { receivers: byDefault, access: { ...OPEN_TO_ALL, receivers: allowed } },
    ledger,
    clock,
    events: { record },
    log: silent,
  };
  const notice = detectionReconciler({ ...common, deliveries: { add: (key) => void waiting.add(key) } });
  const deliver: Reconcile = deliveryReconciler({
    ...common,
    addressesOf: async () => [],
    connect: connector({
      ...common,
      post: async (message) => {
        posted.push(message);
        return answer;
      },
    }),
  });
  return {
    reconcile: async () => {
      await notice({ name: 'all' }, never);
      return Promise.allSettled([...waiting].map((key) => deliver(keyFromText(key), never)));
    },
  };
}

const ids = () => posted.map(({ headers }) => headers['webhook-id']);

describe('a webhook', () => {
  it('receives every notification exactly once after an outage, across operator restarts', async () => {
    others = [aRegion('Failed', 0, 3)];
    answer = { kind: 'away', message: 'connection refused' };
    await started().reconcile();
    others = [...others, anExecution({ started: 1, names: [2], phase: 'Succeeded', finished: 3 })];
    await started().reconcile();
    posted = [];
    answer = { kind: 'taken', status: 200 };
    const operator = started();
    await operator.reconcile();
    await operator.reconcile();
    await started().reconcile();

    expect(posted.map(({ body }) => JSON.parse(body).type)).toEqual([
      'dev.antipode.region.failed.v1',
      'dev.antipode.failover.started.v1',
      'dev.antipode.failover.names-moved.v1',
      'dev.antipode.failover.ended.v1',
    ]);
    expect(new Set(ids()).size).toBe(4);
  });

  it('writes nothing while nothing happens', async () => {
    others = [aRegion('Healthy', 0)];
    const operator = started();
    await operator.reconcile();
    await operator.reconcile();
    expect(cluster.calls.filter((call) => !call.startsWith('get'))).toEqual([]);
    expect(posted).toEqual([]);
  });

  it('loses its notifications after a day, which is reported on the scenario', async () => {
    scenario = aScenario({}, { notify: [{ name: 'page', webhook }] });
    others = [aRegion('Failed', 0, 3)];
    answer = { kind: 'away', message: 'connection refused' };
    const operator = started();
    await operator.reconcile();
    await clock.advance(minutes(25 * 60));
    await operator.reconcile();
    await operator.reconcile();
    expect(events).toEqual(['NotificationDelayed', 'NotificationLost']);
  });

  it('that rejects one message still receives all others', async () => {
    const executions = Array.from({ length: 30 }, (_, index) => anExecution({ name: `go-${index}` }));
    others = [aRegion('Failed', 0, 3), ...executions];
    answer = { kind: 'refused', message: 'responded with status 400', excerpt: 'no' };
    await started().reconcile();
    expect(posted).toHaveLength(31);
  });
});

describe('a signing key', () => {
  const secret = (where: string) =>
    anObject('Secret', where, { data: { key: Buffer.from(KEY).toString('base64') } });

  it("of a scenario's receiver is read only from the scenario's namespace", async () => {
    scenario = aScenario({}, { notify: [{ name: 'page', webhook: { ...webhook, secretName: 'hook' } }] });
    byDefault = [];
    others = [aRegion('Failed', 0, 3)];
    cluster.put(secret('antipode/hook'));
    await started().reconcile();
    expect(posted).toEqual([]);
    cluster.put(secret('dr/hook'));
    await started().reconcile();
    expect(posted[0]?.headers['webhook-signature']).toMatch(/^v1,.{44}$/);
  });
});

describe('a receiver that is not allowed', () => {
  it('does not block other receivers, even if its URL is invalid', async () => {
    scenario = aScenario({}, { notify: [{ name: 'page', webhook: { url: 'http://a:99999' } }] });
    others = [aRegion('Failed', 0, 3)];
    allowed = ['https://other.example.com'];
    await started().reconcile();
    expect(posted.map(({ url }) => url)).toEqual([webhook.url]);
  });

  it('is sent nothing, and the scenario gets an Event', async () => {
    scenario = aScenario({}, { notify: [{ name: 'page', webhook }] });
    others = [aRegion('Failed', 0, 3)];
    byDefault = [];
    allowed = ['https://other.example.com'];
    await started().reconcile();
    expect(posted).toEqual([]);
    expect(events).toEqual(['ReceiverNotAllowed']);
  });
});

describe("a scenario outside the administrators' namespaces", () => {
  const own = [{ name: 'page', webhook: { url: 'https://team.example.com/' } }];
  const news = notificationsOf(aRegion('Failed', 0, 3)).map((one) => ({ ...one, scenario: 'dr/shop' }));
  const receiversOf = (access: object[] | undefined, entries?: string[]): string[] => {
    const region = { ...aRegion('Healthy', 0, 3), spec: { access } };
    const watched = {
      regions: () => [region],
      scenarios: () => [aScenario({}, { notify: own })],
      executions: () => [],
    };
    const policy = { ...OPEN_TO_ALL, administrators: ['ops'], receivers: entries };
    return audienceOf(watched, { receivers: byDefault, access: policy })
      .subscriptions.filter(({ accepts }) => news.some(accepts))
      .map(({ key }) => key);
  };

  it('notifies nobody if no region admits it', () => {
    expect(receiversOf(undefined)).toEqual([]);
    expect(receiversOf([{ scenariosIn: ['other'] }])).toEqual([]);
  });

  it('reports the end of its protection after it has lost its regions', () => {
    const denied = { ...aScenario({}), status: { acceptedGeneration: 1 } };
    const watched = { regions: () => [], scenarios: () => [denied], executions: () => [] };
    const policy = { ...OPEN_TO_ALL, administrators: ['ops'] };
    const [pager] = audienceOf(watched, { receivers: byDefault, access: policy }).subscriptions;
    const isSent = (uid = '') => news.some((one) => pager?.accepts({ ...one, uid }));

    expect([isSent(denied.metadata.uid), isSent('an execution')]).toEqual([true, false]);
  });

  it("notifies the installation's receivers until its own are listed", () => {
    expect(receiversOf([{ scenariosIn: ['dr'] }])).toEqual(['pager']);
    expect(receiversOf([{ scenariosIn: ['dr'] }], ['https://team.example.com'])).toEqual(['dr/shop/page']);
  });
});

describe('Alertmanager', () => {
  it('receives the alert while a region is down, and its resolution for five minutes', async () => {
    byDefault = notify.parse([{ name: 'on-call', alertmanager: { url: 'http://alerts.example.com/am/' } }]);
    others = [aRegion('Failed', 0, 3)];
    const operator = started();
    expect(await operator.reconcile()).toEqual([
      { status: 'fulfilled', value: { kind: 'after', delay: minutes(1) } },
    ]);
    await clock.advance(minutes(1));
    others = [aRegion('Healthy', 1)];
    const end = clock.now();
    for (let minute = 0; minute < 8; minute += 1) {
      await operator.reconcile();
      await clock.advance(minutes(1));
    }

    expect(posted.map(({ url }) => url)).toEqual(Array(7).fill('http://alerts.example.com/am/api/v2/alerts'));
    const [first, ...ends] = posted.map(({ body }) => JSON.parse(body)[0]);
    expect(Date.parse(first.endsAt)).toBeGreaterThan(end);
    expect(ends).toEqual(ends.map(() => ({ ...first, endsAt: new Date(end).toISOString() })));
  });
});
