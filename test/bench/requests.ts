/**
 * `make bench NAME=requests`: counts the S3 requests of scheduled captures of one small PVC on the lab, with a change
 * and without, and compares them with the monthly estimate. Exits with 1 if a limit is exceeded.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { bundle } from '../../hack/bundle.ts';
import { addOnPrograms } from '../../hack/harness/add-on.ts';
import { aClaim } from '../../hack/harness/csi-claims.ts';
import { ensureBucket } from '../../hack/harness/mover.ts';
import { startLab } from '../../hack/lab/lab.ts';
import type { Lab } from '../../hack/lab/types.ts';
import type { DRScenarioStatus } from '../../src/api/v1alpha1/dr-scenario.ts';
import { monthlyCost, type Requests } from '../../src/domain/executions/feasibility/monthly-cost.ts';
import { anApp, pathOf } from '../e2e/mover/support.ts';
import { scenarioOn } from '../e2e/moves/support.ts';
import { aNamespace, apply, aScenario, installOn } from '../e2e/support/antipode.ts';
import { type Counted, startCountingProxy } from './counting-proxy.ts';
import { type Figure, print, withinLimits } from './figures.ts';

const APP = 'small';
/** Until ten captures have succeeded, they run about twice as often. */
const WARM_UP = 12;
const MONTH_MILLIS = 30 * 86_400_000;
const { values } = parseArgs({
  options: { rpo: { type: 'string', default: '1m' }, captures: { type: 'string', default: '10' } },
});
const CAPTURES = Number(values.captures);
if (!Number.isInteger(CAPTURES) || CAPTURES < 2) throw new Error('--captures: use a whole number above 1');

/** Everything from the end of one capture to the end of the next, so also the pre-fill and the checks in between. */
interface Cycle {
  readonly millis: number;
  readonly requests: readonly Counted[];
}

const isWrite = ({ kind }: Counted): boolean => kind === 'PUT' || kind === 'LIST';
const isRead = ({ kind }: Counted): boolean => kind === 'GET';
const labelOf = ({ client, kind, folder }: Counted): string => `${client}, ${kind} ${folder}`;
const mean = (cycles: readonly Cycle[], counts: (request: Counted) => boolean): number =>
  cycles.flatMap(({ requests }) => requests).filter(counts).length / cycles.length;

function figuresOf(title: string, cycles: readonly Cycle[], estimate: Requests, limit: number): Figure[] {
  const perMonth = (MONTH_MILLIS * cycles.length) / cycles.reduce((sum, { millis }) => sum + millis, 0);
  const half = Math.floor(cycles.length / 2);
  const count = (what: string, counts: (request: Counted) => boolean): Figure => ({
    what,
    value: mean(cycles, counts),
    unit: '',
  });
  return [
    { ...count(`${title}: PUTs and LISTs for each capture`, isWrite), limit },
    ...[...new Set(cycles.flatMap(({ requests }) => requests.filter(isWrite).map(labelOf)))]
      .toSorted()
      .map((label) => count(`  ${label}`, (request) => labelOf(request) === label)),
    ...(['operator', 'restic'] as const).map((client) =>
      count(`  GETs of ${client}`, (request) => request.client === client && isRead(request)),
    ),
    { what: '  captures in a month', value: perMonth, unit: '' },
    ...(
      [
        ['PUTs and LISTs', isWrite, estimate.writes],
        ['GETs', isRead, estimate.reads],
      ] as const
    ).flatMap(([name, counts, estimated]): Figure[] => [
      {
        what: `  ${name}, second half relative to the first`,
        value: mean(cycles.slice(-half), counts) / mean(cycles.slice(0, half), counts),
        unit: 'x',
      },
      { what: `  ${name} in a month`, value: mean(cycles, counts) * perMonth, unit: '' },
      { what: '    estimated', value: estimated, unit: '' },
      {
        what: '    error of the estimate',
        value: Math.abs(estimated / (mean(cycles, counts) * perMonth) - 1),
        unit: 'x',
        limit: 0.25,
      },
    ]),
  ];
}

async function measure(lab: Lab): Promise<readonly Figure[]> {
  const { s3, store } = await ensureBucket(lab, APP);
  const proxy = await startCountingProxy(s3.endpoint);
  const antipode = await installOn(lab, { regionValues: ['mover.enabled=true'] }, []);
  try {
    const key = { namespace: `${APP}-dr`, name: APP };
    const scenario = scenarioOn(lab, antipode, key);
    await apply(lab.source, [
      aNamespace(APP),
      aClaim({ namespace: APP, name: 'files' }, { storageClass: 'standard' }),
      anApp(APP, 'app', ['files']),
    ]);
    const volume = await pathOf(lab.source, APP, 'files');
    const write = (name: string): void => writeFileSync(join(volume, name), String(Date.now()));
    for (let index = 0; index < 12; index += 1) write(`file-${index}`);
    const replication = {
      store: { s3: { ...store.s3, endpoint: proxy.endpoint } },
      volumes: { strategy: 'Mover', mover: { allowLiveCopy: [`${APP}/*`] } },
    };
    const spec = { objectives: { rpo: values.rpo, rto: '10m' }, replication };
    await apply(lab.objective, [
      aNamespace(key.namespace),
      aScenario(lab, { ...key, namespaces: [APP], spec }),
    ]);
    let status: DRScenarioStatus = await scenario.until('protection', ({ phase }) => phase === 'Protected');
    const cycle = async (isChanged: boolean): Promise<Cycle> => {
      const [from, before] = [Date.now(), status.recoveryPoint?.confirmedAt];
      if (isChanged) write('counter');
      status = await scenario.until(
        'a capture',
        ({ recoveryPoint }) => recoveryPoint?.confirmedAt !== before,
      );
      const requests = proxy.between(from, Date.now());
      console.log(`${status.replication?.lastMessage}: ${requests.filter(isWrite).length} PUTs and LISTs`);
      return { millis: Date.now() - from, requests };
    };
    const cycles = async (isChanged: boolean, skipped: number): Promise<readonly Cycle[]> => {
      const all: Cycle[] = [];
      while (all.length < CAPTURES + skipped) all.push(await cycle(isChanged));
      return all.slice(skipped);
    };
    const changed = await cycles(true, WARM_UP);
    const { acceptedSpec, volumes = [] } = status;
    if (acceptedSpec === undefined) throw new Error('the scenario was not accepted');
    const claims = volumes.map(({ claim }) => claim);
    const estimate = monthlyCost(acceptedSpec, claims, status);
    return [
      ...figuresOf('a small change', changed, estimate, 16),
      // The first two still have the work of the last change.
      ...figuresOf('no change', await cycles(false, 2), estimate.unchanged, 3),
    ];
  } finally {
    await antipode.remove().finally(proxy.close);
  }
}

await Promise.all([bundle(), addOnPrograms(['restic'])]);
const lab = await startLab({ progress: (line) => console.log(line) });
try {
  const figures = await measure(lab);
  print(figures);
  if (!withinLimits(figures)) process.exitCode = 1;
} finally {
  await lab.stop();
}
