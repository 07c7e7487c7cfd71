/**
 * `make bench-scenarios`: runs one operator with many scenarios whose applications keep changing. Reports whether every
 * RPO is met, also across a restart, and the operator's memory, CPU time and requests. Exits with 1 if a limit is
 * exceeded.
 */
import { rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { parseArgs } from 'node:util';
import { bundle } from '../../hack/bundle.ts';
import { waitFor } from '../../hack/harness/wait.ts';
import { startLab } from '../../hack/lab/lab.ts';
import type { Lab } from '../../hack/lab/types.ts';
import type { KubeObject } from '../../src/api/object.ts';
import { systemClock } from '../../src/clock.ts';
import { groupBy } from '../../src/domain/graph/group-by.ts';
import { seconds } from '../../src/domain/time.ts';
import { connect } from '../e2e/connect.ts';
import { type Antipode, aNamespace, apply, aScenario, installOn } from '../e2e/support/antipode.ts';
import { type Figure, print, withinLimits } from './figures.ts';
import { timed } from './replication-turns.ts';
import { bareClient, mixedLoad } from './restore-load.ts';
import { type Sample, sampleOf } from './scrape.ts';

const USAGE = `node --import tsx test/bench/scenarios.ts [options]
  --scenarios 50   number of scenarios
  --objects 104    objects per scenario besides its Namespace, a multiple of 8
  --memory 512     the operator's memory limit in MiB
  --minutes 5      how long to measure, once all scenarios have been protected for one RPO`;
const NAMESPACE = 'many-dr';
const RPO_SECONDS = 120;
const SAMPLE_INTERVAL = seconds(2);
const signal = new AbortController().signal;

interface Options {
  readonly scenarios: number;
  readonly objects: number;
  readonly memory: number;
  readonly minutes: number;
}

function optionsOf(args: readonly string[]): Options {
  const options = {
    scenarios: { type: 'string', default: '50' },
    objects: { type: 'string', default: '104' },
    memory: { type: 'string', default: '512' },
    minutes: { type: 'string', default: '5' },
  } as const;
  const { values } = parseArgs({ args: [...args], options });
  const count = (name: keyof typeof options): number => {
    if (/^[1-9]\d*$/.test(values[name])) return Number(values[name]);
    throw new Error(`--${name}: "${values[name]}" is not a whole number\n${USAGE}`);
  };
  return {
    scenarios: count('scenarios'),
    objects: count('objects'),
    memory: count('memory'),
    minutes: count('minutes'),
  };
}

const timeoutSeconds = (scenarios: number): number => 600 + 2 * scenarios;

const nameOf = (index: number): string => `many-${index}`;

/** @returns a function that changes one object, in the next scenario each time */
async function declare(lab: Lab, { scenarios, objects }: Options): Promise<() => Promise<void>> {
  const source = await connect(lab.source);
  const bare = await bareClient(lab.source, source);
  const loads = Array.from({ length: scenarios }, (_, index) => mixedLoad(nameOf(index), objects));
  for (const load of loads) await bare.write('create', load);
  await apply(lab.objective, [
    aNamespace(NAMESPACE),
    ...loads.map((_, index) =>
      aScenario(lab, {
        namespace: NAMESPACE,
        name: nameOf(index),
        namespaces: [nameOf(index)],
        spec: { objectives: { rpo: `${RPO_SECONDS}s`, rto: '10m' } },
      }),
    ),
  ]);
  let turn = 0;
  return async () => {
    turn += 1;
    const changed: KubeObject = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'app-0', namespace: nameOf(turn % scenarios) },
      data: { theme: 'dark', changed: `${turn}` },
    };
    await source.apply(changed, { fieldManager: 'bench', force: true }, signal);
  };
}

async function untilProtected(lab: Lab, { scenarios }: Options): Promise<void> {
  // Listing hundreds of scenarios is expensive.
  const timing = { seconds: timeoutSeconds(scenarios), every: 200 + 20 * scenarios };
  await waitFor({ what: `all ${scenarios} scenarios to be Protected`, ...timing }, async () => {
    const phases = ['-n', NAMESPACE, 'get', 'drs', '-o', 'jsonpath={.items[*].status.phase}'];
    const found = (await lab.objective.kubectl(phases)).split(' ');
    return found.filter((phase) => phase === 'Protected').length === scenarios ? true : undefined;
  });
}

/** Changes one object before each sample, so that every scenario regularly has a change to capture. */
async function watch(
  antipode: Antipode,
  change: () => Promise<void>,
  isLast: (sample: Sample) => boolean,
): Promise<readonly Sample[]> {
  const samples: Sample[] = [];
  for (;;) {
    const sample = await sampleOf(antipode.operator());
    samples.push(sample);
    if (isLast(sample)) return samples;
    await change();
    await systemClock.sleep(SAMPLE_INTERVAL, signal);
  }
}

function afterMinutes(minutes: number): (sample: Sample) => boolean {
  const until = performance.now() + minutes * 60_000;
  return ({ at }) => at >= until;
}

const highestAge = (samples: readonly Sample[]): number =>
  Math.max(...samples.map(({ ages }) => Math.max(...ages)));

/** Scenarios whose points are confirmed as of the same moment also become due together. */
function largestCohort({ ages }: Sample): number {
  const cohorts = groupBy(ages, (age) => age.toFixed(0));
  return Math.max(...[...cohorts.values()].map(({ length }) => length));
}

async function restart(
  antipode: Antipode,
  change: () => Promise<void>,
  { scenarios }: Options,
): Promise<readonly Figure[]> {
  const killedAt = performance.now();
  await antipode.killAndRestart();
  const samples = await watch(antipode, change, ({ at, ages }) => {
    const elapsed = (at - killedAt) / 1000;
    const renewed = ages.filter((age) => age < elapsed).length;
    if (renewed < scenarios && elapsed > timeoutSeconds(scenarios))
      throw new Error(`only ${renewed} of ${scenarios} scenarios were captured after the restart`);
    return renewed === scenarios;
  });
  return [
    {
      what: 'from a restart until all are captured again',
      value: (performance.now() - killedAt) / 1000,
      unit: 's',
    },
    { what: '  highest recovery point age', value: highestAge(samples), unit: 's', limit: RPO_SECONDS },
    {
      what: '  and while the postponed checks run',
      value: highestAge(await watch(antipode, change, afterMinutes(8))),
      unit: 's',
      limit: RPO_SECONDS,
    },
  ];
}

function figuresOf(
  samples: readonly Sample[],
  { scenarios, objects, memory: memoryLimit }: Options,
): readonly Figure[] {
  const [first, last] = [samples[0], samples.at(-1)];
  if (first === undefined || last === undefined) throw new Error('nothing was measured');
  const took = (last.at - first.at) / 1000;
  const perSecond = (of: (sample: Sample) => number): number => (of(last) - of(first)) / took;
  const counted = Math.min(...samples.map(({ ages }) => ages.length));
  if (counted < scenarios)
    throw new Error(`only ${counted} of ${scenarios} scenarios had a recovery point throughout`);
  const memory = Math.max(...samples.map(({ mebibytes }) => mebibytes));
  return [
    {
      what: `highest recovery point age, ${scenarios} x ${objects} objects`,
      value: highestAge(samples),
      unit: 's',
      limit: RPO_SECONDS,
    },
    {
      what: 'most scenarios with points of the same age',
      value: Math.max(...samples.map(largestCohort)),
      unit: '',
    },
    { what: 'peak operator memory (RSS)', value: memory, unit: 'MiB', limit: memoryLimit },
    { what: 'operator CPU', value: perSecond(({ cpu }) => cpu), unit: 'cores', limit: 1 },
    { what: 'captures and confirmations', value: perSecond(({ captures }) => captures), unit: '/s' },
    ...[...last.requests.keys()].map(
      (cluster): Figure => ({
        what: `requests to ${cluster}`,
        value: perSecond(({ requests }) => requests.get(cluster) ?? 0),
        unit: '/s',
        ...(cluster === 'objective' && { limit: 50 }),
      }),
    ),
  ];
}

const options = optionsOf(process.argv.slice(2));
await bundle();
const lab = await startLab({ progress: (line) => console.log(line) });
try {
  const antipode = await installOn(lab, { memoryMiB: options.memory });
  try {
    const change = await declare(lab, options);
    const [, untilAll] = await timed(() => untilProtected(lab, options));
    console.log(
      `all ${options.scenarios} scenarios are protected; watching for one RPO, then ${options.minutes} min`,
    );
    const settling = await watch(antipode, change, afterMinutes(RPO_SECONDS / 60));
    const figures: readonly Figure[] = [
      { what: 'from their creation until all are protected', value: untilAll, unit: 's' },
      {
        what: 'highest recovery point age in the first RPO after that',
        value: highestAge(settling),
        unit: 's',
        limit: RPO_SECONDS,
      },
      ...figuresOf(await watch(antipode, change, afterMinutes(options.minutes)), options),
      ...(await restart(antipode, change, options)),
    ];
    print(figures);
    if (!withinLimits(figures)) process.exitCode = 1;
  } finally {
    // The objects are removed with the lab. Deleting them one by one is slow.
    await antipode.operator().stop();
    await rm(dirname(antipode.storeDir), { recursive: true, force: true });
  }
} finally {
  await lab.stop();
}
