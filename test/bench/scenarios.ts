/**
 * `make bench NAME=scenarios`: runs one operator with many scenarios whose applications keep changing. Reports whether every
 * RPO is met, also across a restart, and the operator's memory, CPU time and requests. Exits with 1 if a limit is
 * exceeded.
 */

import { rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { parseArgs } from 'node:util';
import { bundle } from '../../hack/bundle.ts';
import type { Operator } from '../../hack/harness/operator.ts';
import { waitFor } from '../../hack/harness/wait.ts';
import { startLab } from '../../hack/lab/lab.ts';
import type { Lab, LabCluster } from '../../hack/lab/types.ts';
import { textAt } from '../../src/api/fields.ts';
import type { KubeObject } from '../../src/api/object.ts';
import { API_VERSION } from '../../src/api/v1alpha1/common.ts';
import { seconds } from '../../src/domain/base/time.ts';
import { systemClock } from '../../src/system/clock.ts';
import type { Cluster, Informer } from '../../src/system/kube/cluster.ts';
import { connect } from '../e2e/connect.ts';
import { type Antipode, aNamespace, apply, aScenario, installOn } from '../e2e/support/antipode.ts';
import { type StartedCluster, startRegion } from '../e2e/support/extra-region.ts';
import { type Figure, print, withinLimits } from './figures.ts';
import { timed } from './replication-turns.ts';
import { bareClient, mixedLoad } from './restore-load.ts';
import { type Sample, sampleOf } from './scrape.ts';

const USAGE = `node test/bench/scenarios.ts [options]
  --scenarios 50   number of scenarios
  --objects 104    objects per scenario besides its Namespace, a multiple of 8
  --rpo 120        in seconds
  --pairs 1        pairs of regions
  --shards 1       operators that share the pairs equally; the first is the main one
  --memory 512     the operator's memory limit in MiB
  --minutes 5      how long to measure, once all scenarios have been protected for one RPO
  --no-restart     omits the restart of the main operator, which takes over eight minutes`;
const NAMESPACE = 'many-dr';
const SAMPLE_INTERVAL = seconds(2);
const SCRAPE_INTERVAL = seconds(30);
const PROGRESS_INTERVAL = seconds(60);
const stop = new AbortController();
const { signal } = stop;

interface Options {
  readonly scenarios: number;
  readonly objects: number;
  readonly rpo: number;
  readonly pairs: number;
  readonly shards: number;
  readonly memory: number;
  readonly minutes: number;
  readonly restarts: boolean;
}

function optionsOf(args: readonly string[]): Options {
  const options = {
    scenarios: { type: 'string', default: '50' },
    objects: { type: 'string', default: '104' },
    rpo: { type: 'string', default: '120' },
    pairs: { type: 'string', default: '1' },
    shards: { type: 'string', default: '1' },
    memory: { type: 'string', default: '512' },
    minutes: { type: 'string', default: '5' },
  } as const;
  const { values } = parseArgs({
    args: [...args],
    options: { ...options, 'no-restart': { type: 'boolean' } },
  });
  const count = (name: keyof typeof options): number => {
    if (/^[1-9]\d*$/.test(values[name])) return Number(values[name]);
    throw new Error(`--${name}: "${values[name]}" is not a whole number\n${USAGE}`);
  };
  if (count('pairs') % count('shards') !== 0)
    throw new Error(`--pairs must be a multiple of --shards\n${USAGE}`);
  return {
    restarts: values['no-restart'] !== true,
    shards: count('shards'),
    scenarios: count('scenarios'),
    objects: count('objects'),
    rpo: count('rpo'),
    pairs: count('pairs'),
    memory: count('memory'),
    minutes: count('minutes'),
  };
}

const timeoutSeconds = (scenarios: number): number => 600 + 2 * scenarios;

const nameOf = (index: number): string => `many-${index}`;

/**
 * @param regions pairs of a source and its recovery region, which share the scenarios equally
 * @returns functions that create the scenarios, and that change one object, in the next scenario each time
 */
async function declare(
  lab: Lab,
  regions: readonly (readonly [LabCluster, LabCluster])[],
  { scenarios, objects, rpo }: Options,
): Promise<Record<'create' | 'change', () => Promise<void>>> {
  const sources: Cluster[] = [];
  const declared: object[] = [];
  for (const [first, [from, to]] of regions.entries()) {
    const source = await connect(from);
    const bare = await bareClient(from, source);
    const spec = {
      source: { region: from.name },
      recovery: { region: to.name },
      objectives: { rpo: `${rpo}s`, rto: '10m' },
    };
    sources.push(source);
    for (let index = first; index < scenarios; index += regions.length) {
      const name = nameOf(index);
      await bare.write('create', mixedLoad(name, objects));
      declared[index] = aScenario(lab, { namespace: NAMESPACE, name, namespaces: [name], spec });
    }
  }
  await apply(lab.objective, [aNamespace(NAMESPACE)]);
  const create = async (): Promise<void> => {
    while (declared.length > 0) await apply(lab.objective, declared.splice(0, 250));
  };
  let turn = 0;
  const change = async (): Promise<void> => {
    turn += 1;
    const changed: KubeObject = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'app-0', namespace: nameOf(turn % scenarios) },
      data: { theme: 'dark', changed: `${turn}` },
    };
    await sources[(turn % scenarios) % sources.length]?.apply(
      changed,
      { fieldManager: 'bench', force: true },
      signal,
    );
  };
  return { create, change };
}

/** The operator with its scenarios. Their status is watched, because frequent lists or scrapes would be much of the load. */
interface Subject {
  readonly antipode: Antipode;
  readonly shards: readonly Operator[];
  readonly statuses: Informer;
  readonly change: () => Promise<void>;
}

async function watchStatuses(lab: Lab): Promise<Informer> {
  const objective = await connect(lab.objective);
  const type = await objective.typeFor({ apiVersion: API_VERSION, kind: 'DRScenario' }, signal);
  if (type === undefined) throw new Error('DRScenarios are not served');
  return objective.informer(type, { namespace: NAMESPACE }, signal);
}

function ageOf(scenario: KubeObject): number | undefined {
  const time = (field: string): string | undefined => textAt(scenario, 'status', 'recoveryPoint', field);
  const asOf = time('confirmedAt') ?? time('capturedAt');
  return asOf === undefined ? undefined : (Date.now() - Date.parse(asOf)) / 1000;
}

const agesIn = (statuses: Informer): readonly number[] => statuses.list().flatMap((one) => ageOf(one) ?? []);

/** Also watches while scenarios are still being created, because the first ones have an RPO to hold by then. */
async function untilProtected(statuses: Informer, { scenarios, rpo }: Options): Promise<readonly Figure[]> {
  const timing = { seconds: timeoutSeconds(scenarios), every: 1000 };
  const breached = new Set<string>();
  let [oldest, printedAt] = [0, performance.now()];
  const [, took] = await timed(() =>
    waitFor({ what: `all ${scenarios} scenarios to be Protected`, ...timing }, async () => {
      for (const scenario of statuses.list()) {
        const age = ageOf(scenario) ?? 0;
        oldest = Math.max(oldest, age);
        if (age > rpo) breached.add(scenario.metadata.name);
      }
      const { length } = statuses.list().filter((one) => textAt(one, 'status', 'phase') === 'Protected');
      if (length === scenarios) return true;
      const progress = `${length} are protected, ${breached.size} lost their RPO, and the highest age was ${oldest} s`;
      if (performance.now() - printedAt > PROGRESS_INTERVAL) {
        console.log(progress);
        printedAt = performance.now();
      }
      throw new Error(progress);
    }),
  );
  return [
    { what: 'from their creation until all are protected', value: took, unit: 's' },
    { what: '  protected scenarios that lost their RPO meanwhile', value: breached.size, unit: '', limit: 0 },
    { what: '  highest recovery point age', value: oldest, unit: 's', limit: rpo },
  ];
}

const sampleEach = ({ antipode, shards }: Subject): Promise<readonly Sample[]> =>
  Promise.all([antipode.operator(), ...shards].map(sampleOf));

/** The work of each operator between two sets of samples. */
function sharesOf(before: readonly Sample[], after: readonly Sample[]): readonly Figure[] {
  return (['captures', 'cpu'] as const).flatMap((field) => {
    const work = after.map((sample, index) => sample[field] - (before[index]?.[field] ?? 0));
    const total = work.reduce((sum, part) => sum + part);
    return work.map((part, index) => ({
      what: `operator ${index + 1}: share of the ${field === 'cpu' ? 'CPU time' : field}`,
      value: part / total,
      unit: 'x',
      limit: 1.1 / work.length,
    }));
  });
}

/** Changes one object before each sample, so that every scenario regularly has a change to capture. */
async function watch(
  { antipode, statuses, change }: Subject,
  isLast: (sample: Sample) => boolean,
): Promise<readonly Sample[]> {
  const samples: Sample[] = [];
  for (let scraped = await sampleOf(antipode.operator()); ;) {
    if (performance.now() - scraped.at > SCRAPE_INTERVAL) scraped = await sampleOf(antipode.operator());
    const sample = { ...scraped, at: performance.now(), ages: agesIn(statuses) };
    if (isLast(sample)) return [...samples, { ...(await sampleOf(antipode.operator())), ages: sample.ages }];
    samples.push({ ...sample, mebibytes: await antipode.operator().memory() });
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
  const cohorts = Map.groupBy(ages, (age) => age.toFixed(0));
  return Math.max(...[...cohorts.values()].map(({ length }) => length));
}

async function restart(subject: Subject, { scenarios }: Options): Promise<readonly Figure[]> {
  const killedAt = performance.now();
  await subject.antipode.killAndRestart();
  const samples = await watch(subject, ({ at, ages }) => {
    const elapsed = (at - killedAt) / 1000;
    const renewed = ages.filter((age) => age < elapsed).length;
    if (renewed < scenarios && elapsed > timeoutSeconds(scenarios))
      throw new Error(`only ${renewed} of ${scenarios} scenarios were captured after the restart`);
    return renewed === scenarios;
  });
  const took = (performance.now() - killedAt) / 1000;
  const later = await watch(subject, afterMinutes(8));
  const memory = Math.max(...[...samples, ...later].map(({ mebibytes }) => mebibytes));
  return [
    { what: 'peak operator memory after a restart', value: memory, unit: 'MiB', limit: options.memory },
    {
      what: 'from a restart until all are captured again',
      value: took,
      unit: 's',
    },
    { what: '  highest recovery point age', value: highestAge(samples), unit: 's', limit: options.rpo },
    {
      what: '  and while the postponed checks run',
      value: highestAge(later),
      unit: 's',
      limit: options.rpo,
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
      what: `steady state: highest point age, ${scenarios} x ${objects} objects`,
      value: highestAge(samples),
      unit: 's',
      limit: options.rpo,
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
const added: (readonly [StartedCluster, StartedCluster])[] = [];
try {
  const names = Array.from({ length: options.shards - 1 }, (_, index) => `shard-${index + 2}`);
  const flags = names.length === 0 ? [] : [`--shards=${names.join()}`];
  const antipode = await installOn(lab, { memoryMiB: options.memory }, flags);
  const shards: Operator[] = [];
  try {
    for (const name of names) shards.push(await antipode.startShard(name));
    while (added.length < options.pairs - 1) {
      const shard = names[added.length % options.shards];
      const labels = shard === undefined ? {} : { 'antipode.dev/shard': shard };
      const start = (role: string) =>
        startRegion(lab, `${role}-${added.length}`, ['bothWays=true'], {}, process.env, labels);
      added.push(await Promise.all([start('source'), start('recovery')]));
    }
    const { create, change } = await declare(lab, [[lab.source, lab.recovery], ...added], options);
    const subject = { antipode, shards, change, statuses: await watchStatuses(lab) };
    const [first] = await Promise.all([untilProtected(subject.statuses, options), create()]);
    print(first);
    console.log(
      `all ${options.scenarios} scenarios are protected; watching for one RPO, then ${options.minutes} min`,
    );
    const before = await sampleEach(subject);
    const settling = await watch(subject, afterMinutes(options.rpo / 60));
    const steady: readonly Figure[] = [
      {
        what: 'highest recovery point age in the first RPO after that',
        value: highestAge(settling),
        unit: 's',
        limit: options.rpo,
      },
      ...figuresOf(await watch(subject, afterMinutes(options.minutes)), options),
      ...(shards.length === 0 ? [] : sharesOf(before, await sampleEach(subject))),
    ];
    print(steady);
    const restarted = options.restarts ? await restart(subject, options) : [];
    print(restarted);
    if (!withinLimits([...first, ...steady, ...restarted])) process.exitCode = 1;
  } finally {
    stop.abort();
    // The objects are removed with the lab. Deleting them one by one is slow.
    await Promise.all([antipode.operator(), ...shards].map((operator) => operator.stop()));
    await rm(dirname(antipode.storeDir), { recursive: true, force: true });
  }
} finally {
  await Promise.all([lab, ...added.flat()].map((started) => started.stop()));
}
