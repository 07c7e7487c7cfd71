/**
 * `make bench-region`: kills a region with many shops, which fail over automatically. Compares the total time with
 * plain `kubectl apply`, and the highest-priority shops with a single failover. Exits with 1 if a limit is exceeded.
 */
import { rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { bundle } from '../../hack/bundle.ts';
import { deployShop, loadShop, type Shop } from '../../hack/harness/shop.ts';
import { waitFor } from '../../hack/harness/wait.ts';
import { startLab } from '../../hack/lab/lab.ts';
import type { Lab } from '../../hack/lab/types.ts';
import { fieldsAt, textAt } from '../../src/api/fields.ts';
import type { KubeObject } from '../../src/api/object.ts';
import { drExecutionKind } from '../../src/api/v1alpha1/dr-execution.ts';
import { drScenarioKind } from '../../src/api/v1alpha1/dr-scenario.ts';
import { resourceOf } from '../../src/controllers/resources.ts';
import { isEndPhase } from '../../src/domain/execution/ended.ts';
import { connect } from '../e2e/connect.ts';
import {
  type Antipode,
  aNamespace,
  apply,
  aScenario,
  conditionIn,
  installOn,
  isProtected,
} from '../e2e/support/antipode.ts';
import { type Figure, print } from './figures.ts';
import { type Applied, applyPlainly } from './region-shops.ts';
import { sampleOf } from './scrape.ts';

const USAGE = 'node --import tsx test/bench/region.ts [SHOPS [OPERATOR FLAGS]]';
const [given = '100', ...flags] = process.argv.slice(2);
if (!/^[1-9]\d*$/.test(given)) throw new Error(`SHOPS: "${given}" is not a positive integer\n${USAGE}`);
const count = Number(given);
const namespace = 'region-dr';
const FIRST = Math.min(10, count);
/** The timeout for each stage. */
const TIMEOUT_SECONDS = 180 + 15 * count;

const nameOf = ({ namespaces: [front] }: Shop): string => front;
const secondsAt = (text: string | undefined): number => Date.parse(text ?? '') / 1000;

/** The last shop has the highest priority. Also waits for the preflight checks, which would skew the measurement. */
async function protect(lab: Lab, shops: readonly Shop[], mode: 'Manual' | 'Automatic'): Promise<void> {
  const common = { objectives: { rpo: '1h', rto: '1h' }, failover: { mode, allowEmptyVolumes: true } };
  const scenarios = shops.map((shop, priority) =>
    aScenario(lab, {
      namespace,
      name: nameOf(shop),
      namespaces: shop.namespaces,
      spec: { ...common, priority },
    }),
  );
  await apply(lab.objective, [aNamespace(namespace), ...scenarios]);
  await until(lab, drScenarioKind, `${shops.length} shops to be protected`, shops.length, (scenario) => {
    const status = fieldsAt(scenario, 'status') ?? {};
    const reason = mode === 'Manual' ? 'ManualMode' : 'Armed';
    return (
      isProtected(status) &&
      conditionIn(status, 'AutomaticFailover')?.reason === reason &&
      status['feasibility'] !== undefined
    );
  });
}

/** Watches until `wanted` objects match, and returns them. */
async function until(
  lab: Lab,
  kind: typeof drScenarioKind,
  what: string,
  wanted: number,
  isWanted: (object: KubeObject) => boolean,
): Promise<readonly KubeObject[]> {
  const client = await connect(lab.objective);
  const stop = new AbortController();
  const watch = client.informer(resourceOf(kind), { namespace }, stop.signal);
  try {
    return await waitFor({ what, seconds: TIMEOUT_SECONDS }, async () => {
      const found = watch.list().filter(isWanted);
      if (found.length < wanted) throw new Error(`${found.length} so far`);
      return found;
    });
  } finally {
    stop.abort();
    await client.close();
  }
}

/** @returns the failover's duration in seconds, from its creation */
async function failOverAlone(lab: Lab, shop: Shop): Promise<number> {
  const scenario = nameOf(shop);
  const metadata = { namespace, name: scenario };
  await apply(lab.objective, [
    {
      apiVersion: 'antipode.dev/v1alpha1',
      kind: 'DRExecution',
      metadata,
      spec: { scenario, kind: 'Failover' },
    },
  ]);
  const created = Date.now() / 1000;
  const [seconds = Number.NaN] = await untilRecovered(lab, [shop], async () => created);
  return seconds;
}

/** Returns, for each shop, the seconds from `since` (in Unix seconds) to the end of its failover. */
async function untilRecovered(
  lab: Lab,
  shops: readonly Shop[],
  since: () => Promise<number>,
): Promise<readonly number[]> {
  const names = shops.map(nameOf);
  const indexOf = (execution: KubeObject) => names.indexOf(textAt(execution, 'spec', 'scenario') ?? '');
  const ended = await until(
    lab,
    drExecutionKind,
    `${shops.length} failovers to end`,
    shops.length,
    (one) => indexOf(one) >= 0 && isEndPhase(textAt(one, 'status', 'phase')),
  );
  const failed = ended.find((one) => textAt(one, 'status', 'phase') !== 'Succeeded');
  if (failed !== undefined)
    throw new Error(`${failed.metadata.name}: ${textAt(failed, 'status', 'message')}`);
  const from = await since();
  return ended
    .toSorted((a, b) => indexOf(a) - indexOf(b))
    .map((one) => secondsAt(textAt(one, 'status', 'finishedAt')) - from);
}

async function loseRegion(
  lab: Lab,
  antipode: Antipode,
  shops: readonly Shop[],
  { plain, alone }: { readonly plain: Applied; readonly alone: number },
): Promise<readonly Figure[]> {
  const before = await sampleOf(antipode.operator());
  await lab.source.kill();
  const verdict = ['get', 'rh', lab.source.name, '-o', 'jsonpath={.status.verdictSince}'];
  const times = await untilRecovered(lab, shops, () => lab.objective.kubectl(verdict).then(secondsAt));
  const after = await sampleOf(antipode.operator());
  const [all, first] = [Math.max(...times), Math.max(...times.slice(-FIRST))];
  return [
    { what: `plain kubectl apply of ${count} shops, until all are ready`, value: plain.all, unit: 's' },
    { what: '  until kubectl exits', value: plain.sent, unit: 's' },
    { what: `  until the first ${FIRST} are ready`, value: plain.first, unit: 's' },
    { what: `from the verdict until ${count} shops are recovered`, value: all, unit: 's' },
    { what: '  relative to kubectl apply', value: all / plain.all, unit: 'x', limit: 0.7 },
    { what: 'failover of a single shop', value: alone, unit: 's' },
    { what: `from the verdict until the first ${FIRST} are recovered`, value: first, unit: 's' },
    { what: '  relative to kubectl apply', value: first / plain.first, unit: 'x' },
    { what: '  relative to a single shop', value: first / alone, unit: 'x', limit: 1 },
    {
      what: 'operator CPU time per shop',
      value: (1000 * (after.cpu - before.cpu)) / count,
      unit: 'ms',
    },
    { what: 'operator memory (RSS) at the end', value: after.mebibytes, unit: 'MiB' },
  ];
}

async function measure(lab: Lab): Promise<readonly Figure[]> {
  // The first failover creates the shared objects and warms up the operator, so it would make the baseline too slow.
  const [warmUp, single] = await Promise.all([loadShop('warm-up'), loadShop('alone')]);
  const shops = await Promise.all(Array.from({ length: count }, (_, index) => loadShop(`shop-${index}`)));
  await Promise.all([warmUp, single].map((shop) => deployShop(lab.source, shop)));
  const plain = await applyPlainly(lab.source, shops, shops.slice(0, FIRST), TIMEOUT_SECONDS);
  console.log(`kubectl deployed ${count} shops in ${plain.all.toFixed(1)} s`);
  const antipode = await installOn(lab, {}, flags);
  try {
    await protect(lab, [warmUp, single], 'Manual');
    await failOverAlone(lab, warmUp);
    const alone = await failOverAlone(lab, single);
    await protect(lab, shops, 'Automatic');
    console.log('all shops are protected; killing the region');
    return await loseRegion(lab, antipode, shops, { plain, alone });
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
  if (figures.some(({ value, limit = Infinity }) => value > limit)) process.exitCode = 1;
} finally {
  await lab.stop();
}
