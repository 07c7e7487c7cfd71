/**
 * `make bench`: measures the README's performance targets on the lab, with the sample shop. Prints each figure with its
 * limit, writes `bench.json`, and exits with 1 if a limit is exceeded.
 */
import { writeFileSync } from 'node:fs';
import { bundle } from '../../hack/bundle.ts';
import { askAuthority } from '../../hack/harness/dns.ts';
import { untilExecuted } from '../../hack/harness/executions.ts';
import { deployShop, loadShop } from '../../hack/harness/shop.ts';
import { waitFor } from '../../hack/harness/wait.ts';
import { startLab } from '../../hack/lab/lab.ts';
import type { Lab } from '../../hack/lab/types.ts';
import {
  type Antipode,
  aNamespace,
  apply,
  aScenario,
  FAILED_FOR,
  installOn,
  isProtected,
  untilScenario,
} from '../e2e/support/antipode.ts';

import { type Figure, print, withinLimits } from './figures.ts';
import { orderingFigures } from './ordering.ts';

const KEY = { namespace: 'bench-dr', scenario: 'shop' };
const HOSTNAME = 'bench.dr.test';
const secondsSince = (started: number): number => (performance.now() - started) / 1000;

async function failoverFigures(): Promise<readonly Figure[]> {
  const started = performance.now();
  const lab = await startLab({ progress: (line) => console.log(line) });
  const up = secondsSince(started);
  try {
    const antipode = await installOn(lab);
    try {
      return [
        { what: 'three clusters and DNS ready', value: up, unit: 's', limit: 25 },
        ...(await lose(lab, antipode)),
      ];
    } finally {
      await antipode.remove();
    }
  } finally {
    await lab.stop();
  }
}

async function lose(lab: Lab, antipode: Antipode): Promise<readonly Figure[]> {
  const protectedIn = await protect(lab, antipode);
  const memory = [await antipode.operator().memory()];
  const killedAt = performance.now();
  await lab.source.kill();
  const execution = await untilExecuted(lab.objective, KEY, 120);
  const total = secondsSince(killedAt);
  memory.push(await antipode.operator().memory());
  const { report, message } = execution.status;
  if (report === undefined) throw new Error(`the failover did not succeed: ${message}`);
  const recovery = report.achievedRtoMillis / 1000;
  return [
    { what: 'scenario created to Protected and DNS resolving', value: protectedIn, unit: 's', limit: 30 },
    {
      what: `region killed to verdict (configured: ${FAILED_FOR} s)`,
      value: total - recovery,
      unit: 's',
      limit: FAILED_FOR + 10,
    },
    { what: 'verdict to workloads ready and DNS switched', value: recovery, unit: 's', limit: 60 },
    { what: 'operator memory (RSS)', value: Math.max(...memory), unit: 'MiB', limit: 250 },
  ];
}

async function protect(lab: Lab, antipode: Antipode): Promise<number> {
  const shop = await loadShop('bench');
  await deployShop(lab.source, shop);
  const service = { namespace: shop.namespaces[0], name: 'web' };
  const dns = {
    records: [{ hostname: HOSTNAME, source: { service }, recovery: { service } }],
    authoritativeServers: [lab.dns.server],
  };
  const spec = { replication: { volumes: { strategy: 'Exclude' } }, failover: { mode: 'Automatic' }, dns };
  const started = performance.now();
  await apply(lab.objective, [
    aNamespace(KEY.namespace),
    aScenario(lab, { namespace: KEY.namespace, name: KEY.scenario, namespaces: shop.namespaces, spec }),
  ]);
  await untilScenario(
    lab,
    antipode,
    { namespace: KEY.namespace, name: KEY.scenario },
    'Protected',
    isProtected,
  );
  await waitFor({ what: `${HOSTNAME} to resolve`, seconds: 60 }, () =>
    askAuthority(lab.dns.server, HOSTNAME),
  );
  return secondsSince(started);
}

await bundle();
const figures = [...orderingFigures(), ...(await failoverFigures())];
print(figures);
writeFileSync('bench.json', `${JSON.stringify(figures, undefined, 2)}\n`);
process.exitCode = withinLimits(figures) ? 0 : 1;
