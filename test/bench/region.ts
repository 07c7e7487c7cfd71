/**
 * `make bench NAME=region`: kills a region with many shops, which fail over automatically, and compares the time with plain
 * `kubectl apply`. Exits with 1 if a limit is exceeded.
 */
import { rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { bundle } from '../../hack/bundle.ts';
import { ensureCsi } from '../../hack/harness/csi.ts';
import { STORAGE_CLASS } from '../../hack/harness/csi-objects.ts';
import { deployShop, loadShop, type Shop } from '../../hack/harness/shop.ts';
import { startLab } from '../../hack/lab/lab.ts';
import type { Lab } from '../../hack/lab/types.ts';
import { drScenarioKind } from '../../src/api/v1alpha1/dr-scenario.ts';
import { BOTH_WAYS } from '../e2e/moves/support.ts';
import { type Antipode, conditionIn, installOn } from '../e2e/support/antipode.ts';
import { type Figure, print, withinLimits } from './figures.ts';
import { type Applied, applyPlainly } from './region-shops.ts';
import { type Sample, sampleOf } from './scrape.ts';
import {
  protect,
  secondsAt,
  startFailover,
  timeoutSeconds,
  untilAll,
  untilRecovered,
} from './shop-scenarios.ts';

const USAGE = `node test/bench/region.ts [--complete] [SHOPS [OPERATOR FLAGS]]
  --complete   with fencing, DNS records and volume snapshots, and with the return of the region`;
const args = process.argv.slice(2);
const isComplete = args.includes('--complete');
const [given = '100', ...flags] = args.filter((arg) => arg !== '--complete');
if (!/^[1-9]\d*$/.test(given)) throw new Error(`SHOPS: "${given}" is not a positive integer\n${USAGE}`);
const count = Number(given);
const FIRST = Math.min(10, count);

/** kubectl does not replicate, fence or switch anything, so the limits apply only without `--complete`. */
const target = (limit: number): Pick<Figure, 'limit'> => (isComplete ? {} : { limit });

async function load(name: string): Promise<Shop> {
  const shop = await loadShop(name);
  if (!isComplete) return shop;
  const manifest = shop.manifest.replaceAll(
    '"accessModes"',
    `"storageClassName":"${STORAGE_CLASS}","accessModes"`,
  );
  return { ...shop, manifest, objects: JSON.parse(manifest).items };
}

const loadMany = (prefix: string, length: number): Promise<readonly Shop[]> =>
  Promise.all(Array.from({ length }, (_, index) => load(`${prefix}-${index}`)));

/** @returns the failover's duration in seconds, from its creation */
async function failOverAlone(lab: Lab, shop: Shop): Promise<number> {
  const created = await startFailover(lab, shop);
  return Math.max(...(await untilRecovered(lab, [shop]))) - created;
}

interface Baseline {
  readonly all: Applied;
  readonly first: Applied;
}

async function loseRegion(
  lab: Lab,
  antipode: Antipode,
  shops: readonly Shop[],
  plain: Baseline,
): Promise<readonly Figure[]> {
  const before = await sampleOf(antipode.operator());
  await lab.source.kill();
  const ends = await untilRecovered(lab, shops);
  const after = await sampleOf(antipode.operator());
  const verdict = secondsAt(
    await lab.objective.kubectl(['get', 'rh', lab.source.name, '-o', 'jsonpath={.status.verdictSince}']),
  );
  const [all, first] = [Math.max(...ends) - verdict, Math.max(...ends.slice(-FIRST)) - verdict];
  return [
    { what: `kubectl apply of ${count} shops, until all are ready`, value: plain.all.ready, unit: 's' },
    { what: '  until kubectl exits', value: plain.all.sent, unit: 's' },
    { what: `from the verdict until ${count} shops are recovered`, value: all, unit: 's' },
    { what: '  relative to kubectl apply', value: all / plain.all.ready, unit: 'x', ...target(1.2) },
    {
      what: 'from the verdict until the first shop is recovered',
      value: (ends.at(-1) ?? Number.NaN) - verdict,
      unit: 's',
    },
    { what: `kubectl apply of ${FIRST} shops alone`, value: plain.first.ready, unit: 's' },
    { what: `from the verdict until the first ${FIRST} are recovered`, value: first, unit: 's' },
    { what: '  relative to kubectl apply', value: first / plain.first.ready, unit: 'x', ...target(1.2) },
    ...costPerShop(before, after),
    { what: 'operator memory (RSS) at the end', value: after.mebibytes, unit: 'MiB' },
  ];
}

const costPerShop = (before: Sample, after: Sample): readonly Figure[] => [
  {
    what: 'operator CPU time per shop',
    value: (1000 * (after.cpu - before.cpu)) / count,
    unit: 'ms',
    ...target(300),
  },
  ...[...after.requests].map(
    ([cluster, requests]): Figure => ({
      what: `requests to ${cluster} per shop`,
      value: (requests - (before.requests.get(cluster) ?? 0)) / count,
      unit: '',
    }),
  ),
];

/** A region that returns runs its old Pods until it is fenced. */
async function returnRegion(lab: Lab, shops: readonly Shop[]): Promise<Figure> {
  await lab.source.start();
  const returned = performance.now();
  await untilAll(
    lab,
    drScenarioKind,
    shops,
    'fenced',
    (status) => conditionIn(status, 'Fenced')?.status === 'True',
  );
  const value = (performance.now() - returned) / 1000;
  return { what: `from the region's return until ${count} shops are fenced`, value, unit: 's' };
}

async function measure(lab: Lab): Promise<readonly Figure[]> {
  if (isComplete) await ensureCsi(lab, { backend: 'shared' });
  // The first failover creates the shared objects and warms up the operator.
  const [warmUp, single] = await Promise.all([load('warm-up'), load('alone')]);
  const [leading, shops] = await Promise.all([loadMany('first', FIRST), loadMany('shop', count)]);
  await Promise.all([warmUp, single].map((shop) => deployShop(lab.source, shop)));
  const first = await applyPlainly(lab.source, leading, timeoutSeconds(leading));
  const all = await applyPlainly(lab.source, shops, timeoutSeconds(shops));
  console.log(`kubectl deployed ${count} shops in ${all.ready.toFixed(1)} s`);
  const antipode = await installOn(lab, isComplete ? BOTH_WAYS : {}, flags);
  try {
    await protect(lab, [warmUp, single], { mode: 'Manual', isComplete });
    await failOverAlone(lab, warmUp);
    const alone = await failOverAlone(lab, single);
    await protect(lab, shops, { mode: 'Automatic', isComplete });
    console.log('all shops are protected; killing the region');
    return [
      { what: 'failover of a single shop', value: alone, unit: 's' },
      ...(await loseRegion(lab, antipode, shops, { all, first })),
      ...(isComplete ? [await returnRegion(lab, shops)] : []),
    ];
  } catch (error) {
    console.log((await antipode.log()).slice(-8000));
    throw error;
  } finally {
    // The objects are removed with the lab. Deleting them one by one is slow.
    await antipode.operator().stop();
    await rm(dirname(antipode.storeDir), { recursive: true, force: true });
  }
}

await bundle();
const lab = await startLab({ progress: (line) => console.log(line) });
try {
  const figures = await measure(lab);
  print(figures);
  if (!withinLimits(figures)) process.exitCode = 1;
} finally {
  await lab.stop();
}
