/** The source takes orders and reaches the bucket, but neither the operator nor the CLI reaches its API server. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../hack/harness/wait.ts';
import { addressOf, onAnyNode } from '../../hack/kind/clusters.ts';
import { compareOrders, sql } from '../../hack/kind/orders.ts';
import { executionOfShop, hasPods, makeSite, type Site } from './site.ts';

const timeout = 1_800_000;
const MAX_STOP_MILLIS = 30_000;

let site: Site;

const objective = (...args: string[]) => site.clusters.objective.kubectl(args);
const until = (what: string, condition: string) =>
  objective('-n', 'dr', 'wait', what, `--for=${condition}`, '--timeout=10m');
const scaleOperator = (replicas: number) =>
  objective('-n', 'antipode-system', 'scale', 'deployment/antipode', `--replicas=${replicas}`);

async function setRoute(state: 'cut' | 'open'): Promise<void> {
  const rule = `PREROUTING -d ${await addressOf(site.clusters.source.name)} -p tcp --dport 6443 -j DROP`;
  await onAnyNode(
    site.clusters.objective,
    state === 'cut' ? `iptables -t mangle -I ${rule}` : `while iptables -t mangle -D ${rule}; do :; done`,
  );
}

beforeAll(async () => {
  site = await makeSite('apart');
  for (const section of ['1', '2', '3']) await site.follow('quick-start', section);
}, 3_600_000);

afterAll(async () => {
  if (site === undefined) return;
  await Promise.all([setRoute('open'), scaleOperator(1)]);
  await site.remove();
}, 300_000);

/** Runs a failover, and checks that the source stops in time and before the recovery region starts. */
async function failOver(command: () => Promise<void>) {
  const { source, recovery } = site.clusters;
  // The fence deletes the customer's Pod with its log, so the log is followed until then.
  const log = source.kubectl(['-n', 'shop', 'logs', '--follow', 'deployment/orders', '-c', 'customer']);
  const began = Date.now();
  const observe = async (): Promise<number> => {
    await waitFor({ what: 'the end of the Pods in the source', seconds: 300, every: 500 }, async () => {
      const hasStarted = await hasPods(recovery);
      if (!(await hasPods(source))) return true;
      expect.soft(hasStarted, 'both regions have Pods').toBe(false);
      return undefined;
    });
    return Date.now() - began;
  };
  const [stoppedAfter] = await Promise.all([observe(), command()]);
  const orders = compareOrders(await log, await sql(recovery, 'SELECT id, at, item FROM orders'));
  console.log({ stoppedAfter, orders });
  expect.soft(stoppedAfter).toBeLessThan(MAX_STOP_MILLIS);
  expect(orders.first).toBe(10_000);
  expect(orders.missing).toBeGreaterThan(0);
  return orders;
}

test('the source fences itself in a failover, and the report covers its last writes', {
  timeout,
}, async () => {
  await until('rh/eu-west', 'condition=SelfFencing');
  await setRoute('cut');
  await until('rh/eu-west', 'condition=Reachable=False');

  const orders = await failOver(() => site.follow('quick-start', '5'));

  const { steps = [], report } = await executionOfShop(site, 'Failover');
  console.log(report);
  expect(steps.find(({ kind }) => kind === 'SelfFence')?.phase).toBe('Succeeded');
  expect(report?.achievedRpoMillis).toBeGreaterThanOrEqual(orders.missingMillis);
  expect(report?.lossIsGrowing).toBe(false);
  await until('drs/shop', 'condition=Fenced');
});

test('a failback lifts that fence', { timeout }, async () => {
  await setRoute('open');
  await until('rh/eu-west', 'condition=Reachable');

  await site.follow('quick-start', '6');

  await until('drs/shop', 'jsonpath={.status.phase}=Protected');
  expect(await hasPods(site.clusters.source)).toBe(true);
  expect(await hasPods(site.clusters.recovery)).toBe(false);
});

test('the source fences itself in a recovery without an operator', { timeout }, async () => {
  await scaleOperator(0);
  await objective(
    '-n',
    'antipode-system',
    'wait',
    'pods',
    '-lapp.kubernetes.io/name=antipode',
    '--for=delete',
  );
  // Clearing what the failover above has left would precede the order, and add 15 s.
  await site.clusters.recovery.kubectl(['delete', 'namespace', 'shop', 'shop-data', '--timeout=5m']);
  const withoutSource = `only=$(mktemp); kubectl config view --raw --minify --context eu-north >"$only"; export KUBECONFIG=$only
    key=$PWD/recovery.key; cd "$(mktemp -d)"; cp "$key" .\n`;

  await failOver(() =>
    site.follow(
      'recover/without-the-operator',
      'Recover the application',
      (text) =>
        withoutSource + text.replace(/^antipode points .*/m, '').replace(/^antipode recover .*/m, '$& --yes'),
    ),
  );

  await scaleOperator(1);
  await until('drs/shop', 'jsonpath={.status.activeRegion}=eu-north');
  await until('drs/shop', 'jsonpath={.status.phase}=Protected');
  expect(await hasPods(site.clusters.source)).toBe(false);
});
