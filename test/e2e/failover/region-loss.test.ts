/** Tests a full region loss: a shop is protected, its region is killed, and it recovers in the other region. */

import { randomBytes } from 'node:crypto';
import { connect } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { askAuthority } from '../../../hack/harness/dns.ts';
import { type ExecutionSight, untilExecuted } from '../../../hack/harness/executions.ts';
import { freePort } from '../../../hack/harness/ports.ts';
import { deployShop, loadShop, type Shop } from '../../../hack/harness/shop.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { at, textAt } from '../../../src/api/fields.ts';
import type { KubeObject } from '../../../src/api/object.ts';
import { recordTiming } from '../../support/timing.ts';
import { getLab } from '../lab.ts';
import {
  type Antipode,
  aNamespace,
  apply,
  aScenario,
  conditionIn,
  FAILED_FOR,
  installOn,
  isProtected,
  untilScenario,
} from '../support/antipode.ts';
import { receiveOn, signingKey, type WebhookReceiver } from '../support/receiver.ts';

const HOSTNAME = 'whole-path.dr.test';
const KEY = { namespace: 'whole-path-dr', scenario: 'shop' };
let lab: Lab;
let antipode: Antipode;
let shop: Shop;
let before: ReadonlyMap<string, KubeObject>;
let killedAtWall = 0;
let execution: ExecutionSight;
let receiver: WebhookReceiver;

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab);
  shop = await loadShop('whole-path');
  await deployShop(lab.source, shop);
  before = await objectsOf(lab.source, shop.namespaces);
  const [front, data] = shop.namespaces;
  const service = { namespace: front, name: 'web' };
  const hook = { port: await freePort(), key: randomBytes(32) };
  await apply(lab.objective, [
    aNamespace(KEY.namespace),
    ...signingKey(KEY.namespace, 'hook', hook.key),
    aScenario(lab, {
      namespace: KEY.namespace,
      name: KEY.scenario,
      namespaces: shop.namespaces,
      spec: {
        dependencies: {
          edges: [
            { before: `StatefulSet/${data}/db`, after: `Deployment/${front}/orders` },
            { before: `Deployment/${front}/orders`, after: `Deployment/${front}/web` },
          ],
        },
        replication: { volumes: { strategy: 'Exclude' } },
        failover: { mode: 'Automatic' },
        dns: {
          records: [{ hostname: HOSTNAME, source: { service }, recovery: { service } }],
          authoritativeServers: [lab.dns.server],
        },
        notify: [{ name: 'hook', webhook: { url: `http://127.0.0.1:${hook.port}/dr`, secretName: 'hook' } }],
      },
    }),
  ]);
  await untilScenario(lab, antipode, { ...KEY, name: KEY.scenario }, 'Protected', isProtected);
  await waitFor({ what: `${HOSTNAME} to resolve to the source`, seconds: 120 }, async () =>
    (await askAuthority(lab.dns.server, HOSTNAME))?.[0]?.startsWith('127.1.') === true ? true : undefined,
  );
  killedAtWall = Date.now();
  await lab.source.kill();
  // The receiver is down when the region fails, and starts after the first failed delivery.
  const isMissed = waitFor(
    { what: 'a failed delivery to the receiver', seconds: FAILED_FOR + 180 },
    async () =>
      (await antipode.log()).includes('cannot deliver notifications to receiver hook:') ? true : undefined,
  );
  const executed = untilExecuted(lab.objective, KEY, FAILED_FOR + 180).catch(async (error: unknown) => {
    console.log(
      await lab.objective.kubectl(['-n', KEY.namespace, 'get', 'drs,drx', '-o', 'yaml']),
      (await antipode.log()).slice(-8000),
    );
    throw error;
  });
  const received = isMissed.then(() => receiveOn(hook.port, hook.key));
  [execution, receiver] = await Promise.all([executed, received]);
}, 900_000);

afterAll(async () => {
  await antipode?.remove();
  await receiver?.close();
  await lab?.source.start();
});

describe('a region that is killed', () => {
  it('is really down: its API server refuses connections', async () => {
    const { server } = JSON.parse(
      await lab.recovery.kubectl([
        '--kubeconfig',
        lab.source.kubeconfig,
        'config',
        'view',
        '--minify',
        '-o',
        'json',
      ]),
    ).clusters[0].cluster;
    await expect(connectTo(new URL(server))).rejects.toMatchObject({ code: 'ECONNREFUSED' });
  });

  it('is marked Failed, but not before the configured time', () => {
    const { plan } = execution.status;
    const verdictAfter = Date.parse(plan?.verdictAt ?? '') - killedAtWall;
    expect(plan?.sourceVerdict).toBe('Failed');
    expect(verdictAfter).toBeGreaterThan(FAILED_FOR * 1000 - 1500);
    recordTiming('failover: verdict delay beyond failure.for', verdictAfter - FAILED_FOR * 1000);
  });

  it('is recovered, and the report has the recovery time', () => {
    expect(execution.status.message).toBeDefined();
    expect(execution.status.phase).toBe('Succeeded');
    expect(execution.status.report?.achievedRtoMillis).toBeGreaterThan(0);
    recordTiming('failover: achieved RTO', Number(execution.status.report?.achievedRtoMillis));
  });

  it('reports at least the time between the newest verified point and the failure as lost', () => {
    const { plan, report } = execution.status;
    const truth = killedAtWall - Date.parse(plan?.pointConfirmedAt ?? '');
    expect(report?.achievedRpoMillis).toBeGreaterThanOrEqual(truth - 100);
    // The loss is counted up to the failure, which precedes the verdict.
    expect(report?.achievedRpoMillis).toBeLessThan(
      Date.parse(plan?.verdictAt ?? '') - Date.parse(plan?.pointConfirmedAt ?? ''),
    );
    recordTiming('failover: reported loss beyond real loss', Number(report?.achievedRpoMillis) - truth);
    recordTiming('failover: achieved RPO', Number(report?.achievedRpoMillis));
  });

  it('has its DNS record switched to the recovery region', async () => {
    const [front] = shop.namespaces;
    const service: { status: { loadBalancer: { ingress: { ip: string }[] } } } = JSON.parse(
      await lab.recovery.kubectl(['-n', front, 'get', 'service', 'web', '-o', 'json']),
    );
    const fresh = service.status.loadBalancer.ingress[0]?.ip;
    expect(fresh).toMatch(/^127\.2\./);
    expect(await askAuthority(lab.dns.server, HOSTNAME)).toEqual([fresh]);
  });

  it('starts no step before its dependencies are ready', () => {
    const steps = new Map((execution.status.steps ?? []).map((step) => [step.id, step]));
    let compared = 0;
    for (const step of steps.values()) {
      for (const need of step.needs ?? []) {
        compared += 1;
        expect(Date.parse(steps.get(need)?.finishedAt ?? ''), `${step.id} needs ${need}`).toBeLessThanOrEqual(
          Date.parse(step.startedAt ?? ''),
        );
      }
    }
    expect(compared).toBeGreaterThan(20);
    const orders = steps.get(`restore/Deployment.apps/${shop.namespaces[0]}/orders`);
    expect(orders?.needs).toContain(`restore/StatefulSet.apps/${shop.namespaces[1]}/db`);
  });

  it('warns that the volume data was not restored', () => {
    expect(execution.status.report?.warnings.join('\n')).toContain(
      `PersistentVolumeClaim/${shop.namespaces[1]}/data-db-0`,
    );
  });

  it('moves the scenario to the recovery region', async () => {
    const status = await untilScenario(
      lab,
      antipode,
      { ...KEY, name: KEY.scenario },
      'reversed',
      (seen) => at(seen, 'placement', 'reversed') !== undefined,
    );
    expect(status['activeRegion']).toBe(lab.recovery.name);
    expect(status['phase']).not.toBe('Protected');
    expect(conditionIn(status, 'Fenced')).toMatchObject({ status: 'False', reason: 'RegionSilent' });
  });
});

describe('the recovered application', () => {
  let after: ReadonlyMap<string, KubeObject>;
  beforeAll(async () => {
    after = await objectsOf(lab.recovery, shop.namespaces);
  });

  it('has every Secret byte for byte', () => {
    const secrets = [...before].filter(([key]) => key.startsWith('Secret/'));
    expect(secrets.length).toBeGreaterThan(4);
    for (const [key, { data, type }] of secrets) expect(after.get(key), key).toMatchObject({ data, type });
  });

  it('has every object except generated ones, and the completed Job without running it again', () => {
    const missing = [...before.keys()].filter(
      (key) =>
        !after.has(key) &&
        !/^(Pod|ReplicaSet|ControllerRevision|EndpointSlice|Endpoints|PersistentVolume)\//.test(key),
    );
    expect(missing).toEqual([]);
    const job = `Job/${shop.namespaces[0]}/migrate`;
    expect(after.get(job)?.['status']).toMatchObject({
      succeeded: 1,
      completionTime: textAt(before.get(job), 'status', 'completionTime'),
    });
  });

  it('has no orphaned ReplicaSet and exactly the Pods that its workloads specify', async () => {
    const replicaSets = [...after].filter(([key]) => key.startsWith('ReplicaSet/'));
    expect(replicaSets.length).toBe(6);
    for (const [key, set] of replicaSets) {
      const [owner] = set.metadata.ownerReferences ?? [];
      const deployment = after.get(`Deployment/${set.metadata.namespace}/${owner?.name}`);
      expect(deployment?.metadata.uid, key).toBe(owner?.uid);
    }
    const pods = [...after.keys()].filter((key) => key.startsWith('Pod/'));
    // db 2, queue 1, redis 1, catalog 2, cart 2, orders 2, payments 2, web 3
    expect(pods.length).toBe(15);
  });

  it('has none of the fields that the source API server assigned', () => {
    const copies = [...before].flatMap(([key, source]) => {
      const copy = after.get(key);
      return copy === undefined ? [] : [{ key, source, copy }];
    });
    const of = (kind: string) => copies.filter(({ key }) => key.startsWith(`${kind}/`));
    for (const { key, source, copy } of copies) expect(copy.metadata.uid, key).not.toBe(source.metadata.uid);
    for (const { key, source, copy } of of('PersistentVolumeClaim')) {
      expect(specOf(copy)['volumeName'], key).not.toBe(specOf(source)['volumeName']);
    }
    const balanced = of('Service').filter(({ source }) => specOf(source)['type'] === 'LoadBalancer');
    expect(balanced.length).toBe(1);
    for (const { source, copy } of balanced) expect(copy['status']).not.toEqual(source['status']);
    const addressed = of('Service').filter(({ source }) => specOf(source)['clusterIP'] !== 'None');
    expect(addressed.length).toBeGreaterThan(4);
    for (const { key, source, copy } of addressed) {
      expect(specOf(copy)['clusterIP'], key).not.toBe(specOf(source)['clusterIP']);
    }
    expect(specOf(after.get(`Service/${shop.namespaces[1]}/db`))['clusterIP']).toBe('None');
  });
});

describe('the operator', () => {
  it('notifies a receiver that was down when the region failed: in order, once and signed', async () => {
    const story = ['region.failed', 'failover.started', 'failover.names-moved', 'failover.ended'];
    const types = story.map((type) => `dev.antipode.${type}.v1`);
    await waitFor({ what: 'the failover.ended notification', seconds: 60 }, async () =>
      receiver.events.some(({ type }) => type === types.at(-1)) ? true : undefined,
    );

    expect(receiver.events.map(({ type }) => type).filter((type) => types.includes(type))).toEqual(types);
    expect(new Set(receiver.events.map(({ id }) => id)).size).toBe(receiver.events.length);
    expect(receiver.events.filter(({ isSigned }) => !isSigned)).toEqual([]);
  });

  it('exports the objectives and the achieved values', async () => {
    const metrics = await antipode.operator().metrics();
    const scenario = `${KEY.namespace}/${KEY.scenario}`;
    for (const line of [
      `antipode_rpo_seconds{scenario="${scenario}",kind="target"} 20`,
      `antipode_rto_seconds{scenario="${scenario}",kind="target"} 120`,
      `antipode_rpo_seconds{scenario="${scenario}",kind="achieved"} ${(execution.status.report?.achievedRpoMillis ?? 0) / 1000}`,
      `antipode_region_verdict{region="${lab.source.name}",verdict="Failed"} 1`,
      `antipode_executions_total{scenario="${scenario}",kind="Failover",phase="Succeeded"} 1`,
    ])
      expect(metrics).toContain(line);
  });

  it('never shows a secret value in logs, Events, status or metrics', async () => {
    const [log, metrics, events, status] = await Promise.all([
      antipode.log(),
      antipode.operator().metrics(),
      lab.objective.kubectl(['get', 'events', '-A', '-o', 'yaml']),
      lab.objective.kubectl(['get', 'drs,drx,rh', '-A', '-o', 'yaml']),
    ]);
    expect(shop.secretValues.length).toBeGreaterThan(5);
    for (const text of [log, metrics, events, status]) {
      expect(text.length).toBeGreaterThan(100);
      for (const value of shop.secretValues) expect(text.includes(value)).toBe(false);
    }
  });

  it('records an Event for each stage', async () => {
    const events = await lab.objective.kubectl([
      '-n',
      KEY.namespace,
      'get',
      'events',
      '-o',
      'custom-columns=R:.reason',
    ]);
    for (const reason of ['RecoveryPointVerified', 'FailoverStarted', 'ExecutionStarted', 'Recovered'])
      expect(events).toContain(reason);
  });
});

const specOf = (object: KubeObject | undefined): Record<string, unknown> =>
  (object?.['spec'] ?? {}) as Record<string, unknown>;

/** Returns all objects in the namespaces by `Kind/namespace/name`, except Events and Leases. */
async function objectsOf(
  cluster: LabCluster,
  namespaces: readonly string[],
): Promise<ReadonlyMap<string, KubeObject>> {
  const kinds = (
    await cluster.kubectl(['api-resources', '--namespaced', '--verbs=list,create', '-o', 'name'])
  )
    .trim()
    .split('\n');
  const wanted = kinds.filter((kind) => !/^(events|leases|bindings)(\.|$)/.test(kind)).join(',');
  const objects = new Map<string, KubeObject>();
  for (const namespace of namespaces) {
    const list: { items: KubeObject[] } = JSON.parse(
      await cluster.kubectl(['-n', namespace, 'get', wanted, '-o', 'json', '--ignore-not-found']),
    );
    for (const item of list.items) objects.set(`${item.kind}/${namespace}/${item.metadata.name}`, item);
  }
  return objects;
}

function connectTo({ hostname, port }: URL): Promise<void> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host: hostname, port: Number(port) }, () => {
      socket.destroy();
      resolve();
    });
    socket.once('error', reject);
  });
}
