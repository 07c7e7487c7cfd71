/** Runs many small applications against API servers of limited speed, and counts the requests of each phase. */
import { parseArgs } from 'node:util';
import { at, numberAt, textAt } from '../../../src/api/fields.ts';
import { LIGHT_ABORT } from '../kernel/abort.ts';
import { DEFAULT_SETUP } from '../sequence.ts';
import { APPLICATION_IMAGE } from '../world/applications.ts';
import { dr } from '../world/cli.ts';
import { ADMIN_NAMESPACE, install } from '../world/installation.ts';
import { World } from '../world/world.ts';

Object.assign(globalThis, LIGHT_ABORT);
Error.stackTraceLimit = 1;

const { values } = parseArgs({
  options: {
    scenarios: { type: 'string', default: '60' },
    rate: { type: 'string', default: '100' },
    rpo: { type: 'string', default: '300' },
    outage: { type: 'boolean', default: false },
  },
});

function whole(name: 'scenarios' | 'rate' | 'rpo'): number {
  if (/^[1-9]\d*$/.test(values[name])) return Number(values[name]);
  throw new Error(`--${name}: "${values[name]}" is not a whole number above 0`);
}

const [count, rate, rpo] = [whole('scenarios'), whole('rate'), whole('rpo')];
const world = new World(DEFAULT_SETUP, 'steps');
const [west] = world.regions;
const requests: string[] = [];
const busyUntil = new Map<string, number>();
world.queueMillis = ({ name }, { method, path }) => {
  const subject = path.includes('watch=') ? 'watch' : path.replace(/\?.*/, '').replaceAll(/app-[\w-]+/g, '*');
  requests.push(`${name} ${method} ${subject}`);
  const end = Math.max(world.now, busyUntil.get(name) ?? 0) + 1000 / rate;
  busyUntil.set(name, end);
  return end - world.now;
};

function declare(namespace: string): void {
  const [metadata, labels] = [{ namespace, name: 'web' }, { app: 'web' }];
  const pod = { containers: [{ name: 'main', image: APPLICATION_IMAGE }] };
  west.api.create({ kind: 'Namespace', metadata: { name: namespace } });
  west.api.create({ kind: 'ConfigMap', metadata, data: { theme: 'dark' } });
  west.api.create({
    kind: 'Deployment',
    metadata,
    spec: { replicas: 1, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } },
  });
  world.objective.api.create({
    kind: 'DRScenario',
    metadata: { namespace: ADMIN_NAMESPACE, name: namespace },
    spec: {
      source: { region: 'west' },
      recovery: { region: 'north' },
      objectives: { rpo: `${rpo}s`, rto: '1h' },
      resources: { namespaces: [namespace] },
      replication: { store: { s3: { bucket: 'points', region: 'elsewhere' } } },
    },
  });
}

const statusesOf = (kind: string): unknown[] =>
  world.objective.api.all(kind, ADMIN_NAMESPACE).map((object) => at(object, 'status'));

const areProtectedIn = (region: string): boolean =>
  statusesOf('DRScenario').every(
    (status) => textAt(status, 'phase') === 'Protected' && textAt(status, 'activeRegion') === region,
  );

function ageOf(status: unknown): number {
  const asOf =
    textAt(status, 'recoveryPoint', 'confirmedAt') ?? textAt(status, 'recoveryPoint', 'capturedAt');
  return asOf === undefined ? 0 : (world.now - Date.parse(asOf)) / 1000;
}

async function phase(name: string, hasEnded: (seconds: number) => boolean): Promise<void> {
  const [since, cpu] = [world.now, process.cpuUsage()];
  let oldest = 0;
  const isInTime = await world.until(1800, () => {
    oldest = Math.max(oldest, ...statusesOf('DRScenario').map(ageOf));
    return hasEnded((world.now - since) / 1000);
  });
  const each = (total: number): string => (total / count).toFixed(1);
  console.log(
    `${name}: ${(world.now - since) / 1000} s, oldest point ${oldest.toFixed(0)} s; for each scenario ${each(requests.length)} requests, ${each(process.cpuUsage(cpu).user / 1000)} ms of CPU with the models`,
  );
  const groups = [...Map.groupBy(requests.splice(0), (request) => request)];
  for (const [request, { length }] of groups.toSorted((a, b) => b[1].length - a[1].length).slice(0, 16))
    console.log(`${each(length).padStart(8)}  ${request}`);
  if (!isInTime) throw new Error(`${name} did not end: ${JSON.stringify(statusesOf('DRScenario')[0])}`);
}

async function outage(): Promise<void> {
  west.stop();
  await world.wait(45);
  requests.length = 0;
  const { isOk, output } = await dr(world, `region failover west -n ${ADMIN_NAMESPACE} --yes --no-wait`);
  if (!isOk) throw new Error(output);
  await phase('failover', () => statusesOf('DRExecution').every((status) => at(status, 'finishedAt')));
  const losses = statusesOf('DRExecution').map((one) => numberAt(one, 'report', 'achievedRpoMillis') ?? 0);
  console.log(`highest reported loss: ${Math.max(...losses) / 1000} s`);
  west.start();
  const fences = () => west.api.all('ValidatingAdmissionPolicyBinding').length;
  await phase('from the return until all fences are written', () => fences() === count);
  await phase(
    'from then until all are protected',
    () => areProtectedIn('north') && statusesOf('DRScenario').every((one) => at(one, 'placement', 'settled')),
  );
}

await world.scheduler.run(async () => {
  install(world);
  await dr(world, `key create ${world.keyFile}`);
  for (const operator of world.operators) operator.start();
  await world.wait(30);
  for (let index = 0; index < count; index++) declare(`app-${index}`);
  await phase('first captures', () => areProtectedIn('west'));
  await (values.outage ? outage() : phase('the first RPO', (seconds) => seconds >= rpo));
  await phase('steady state', (seconds) => seconds >= (values.outage ? 60 : rpo));
});
