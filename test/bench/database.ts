/**
 * `make bench NAME=database [ARGS=ROUNDS]`: fails over CloudNativePG on kind, and promotes a second replica of the same
 * primary with kubectl. It exits with 1 if a figure is over its limit. README.md has the method.
 */
import { waitFor } from '../../hack/harness/wait.ts';
import { addressOf, startNode } from '../../hack/kind/clusters.ts';
import type { Cluster } from '../../hack/lab/types.ts';
import { apply, ordersOf, protectReplicatedShop, query, scenarioIn } from '../kind/replicated-shop.ts';
import { makeSite, type Site } from '../kind/site.ts';
import { print, withinLimits } from './figures.ts';

const ROUNDS = Number(process.argv[2] ?? 3);
const SCRIPTED = 'scripted';

const inData = (region: Cluster, ...args: string[]) => region.kubectl(['-n', 'shop-data', ...args]);

async function addScriptedReplica(region: Cluster): Promise<void> {
  const { apiVersion, kind, spec } = JSON.parse(await inData(region, 'get', 'cluster/orders', '-o', 'json'));
  await apply(region, { apiVersion, kind, metadata: { namespace: 'shop-data', name: SCRIPTED }, spec });
  await inData(region, 'wait', '--for=condition=Ready', '--timeout=10m', `cluster/${SCRIPTED}`);
}

/** Retries inside the Pod, so that the measurement does not compete with the promotion. @returns a Unix time */
async function firstWrite(region: Cluster, cluster: string): Promise<number> {
  const insert = `psql app -qc "INSERT INTO orders (item) VALUES ('probe')" 2>/dev/null`;
  const loop = ['exec', `${cluster}-1`, '-c', 'postgres', '--', 'sh', '-c'];
  const output = await waitFor({ what: `a write to ${cluster}`, seconds: 300 }, () =>
    inData(region, ...loop, `until ${insert}; do sleep 0.1; done; date +%s%3N`),
  );
  return Number(output);
}

async function promoteWithKubectl(region: Cluster): Promise<number> {
  const patch = {
    metadata: { annotations: { 'antipode.dev/epoch': '1' } },
    spec: { replica: { primary: `antipode-${region.name}` } },
  };
  const started = Date.now();
  await inData(region, 'patch', `cluster/${SCRIPTED}`, '--type=merge', '-p', JSON.stringify(patch));
  return (await firstWrite(region, SCRIPTED)) - started;
}

async function round({ clusters }: Site, from: Cluster, to: Cluster, name: string) {
  const scenario = scenarioIn(clusters);
  const health = (...args: string[]) => clusters.objective.kubectl([...args, `rh/${from.name}`]);
  await scenario.untilReplicatingFrom(from);
  await addScriptedReplica(to);
  const [since, address] = [Date.now() - 30_000, await addressOf(from.name)];
  await from.kill();
  await health('wait', '--for=jsonpath={.status.verdict}=Failed', '--timeout=3m');

  const started = Date.now();
  const [writableAt, { phase, report, steps = [] }] = await Promise.all([
    firstWrite(to, 'orders'),
    scenario.execute(name, 'Failover'),
  ]);
  if (phase !== 'Succeeded') throw new Error(`DRExecution ${name} is ${phase}`);
  const scripted = await promoteWithKubectl(to);

  const verdictAt = Date.parse(await health('get', '-o', 'jsonpath={.status.verdictSince}'));
  const requestedAt =
    steps.find(({ id }) => id.match(/^(start-promotion|promote)\/orders$/))?.startedAt ?? '';
  const result = {
    lost: (await ordersOf(from, to, since)).missingMillis,
    reported: report?.replicators?.find((each) => each.name === 'orders')?.lostMillis ?? Number.NaN,
    sinceVerdict: writableAt - verdictAt,
    antipode: writableAt - started,
    untilRequest: Date.parse(requestedAt) - started,
    scripted,
  };
  console.log(name, result, await query(to, 'SELECT count(*) FROM orders'));
  for (const { id, startedAt = '', finishedAt = '' } of steps.slice(0, 8))
    console.log(`  ${id}: ${Date.parse(startedAt) - started} to ${Date.parse(finishedAt) - started} ms`);
  await inData(to, 'delete', `cluster/${SCRIPTED}`);
  await startNode(from.name, address);
  return result;
}

const site = await makeSite('apart');
try {
  await protectReplicatedShop(site);
  const { source, recovery } = site.clusters;
  const rounds: Awaited<ReturnType<typeof round>>[] = [];
  for (let index = 0; index < ROUNDS; index += 1) {
    const [from, to] = index % 2 === 0 ? [source, recovery] : [recovery, source];
    rounds.push(await round(site, from, to, `round-${index + 1}`));
  }
  const sorted = (read: (each: (typeof rounds)[number]) => number) =>
    rounds.map(read).toSorted((a, b) => a - b);
  const worst = (field: keyof (typeof rounds)[number]) =>
    (sorted((each) => each[field]).at(-1) ?? NaN) / 1000;
  const median = (read: Parameters<typeof sorted>[0]) => sorted(read)[Math.floor(ROUNDS / 2)] ?? NaN;
  const figures = [
    { what: 'data lost, at most', value: worst('lost'), unit: 's', limit: 5 },
    { what: 'reported loss, at most', value: worst('reported'), unit: 's' },
    { what: 'writable after the verdict, at most', value: worst('sinceVerdict'), unit: 's', limit: 30 },
    { what: 'promotion by Antipode', value: median((each) => each.antipode) / 1000, unit: 's' },
    {
      what: 'of that, before the promotion starts',
      value: median((each) => each.untilRequest) / 1000,
      unit: 's',
    },
    { what: 'promotion with kubectl', value: median((each) => each.scripted) / 1000, unit: 's' },
    {
      what: 'Antipode / kubectl',
      value: median((each) => each.antipode / each.scripted),
      unit: 'x',
      limit: 1.2,
    },
  ] as const;
  print(figures);
  process.exitCode = withinLimits(figures) ? 0 : 1;
} finally {
  await site.remove();
}
