/** `make simulate`. With the argument `core`, it runs the part that belongs to `make test`. */
import { randomInt } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { basename } from 'node:path';
import { decodeText } from '../../src/api/text-file.ts';
import { ACTIONS } from './actions/catalogue.ts';
import { dice } from './kernel/random.ts';
import { Campaign, save } from './run/campaign.ts';
import { Coverage } from './run/coverage.ts';
import type { Job, Run } from './run/job.ts';
import { withPool } from './run/pool.ts';
import { seedsWith } from './run/random-steps.ts';
import { parseSettings, type Settings } from './run/settings.ts';
import { readStored, sampleOf } from './run/stored.ts';
import { OPERATIONS, sweepOf } from './run/sweep.ts';
import { parseSequence } from './sequence.ts';

const DEFAULT_SEQUENCES = 200;
/** Under two minutes on two cores, however many regressions there are. */
const CORE = { sequences: 4, faultsOfEachOperation: 1, regressions: 8 };
const REPEAT_EVERY = 50;

const range = (first: number, length: number): number[] =>
  Array.from({ length }, (_, index) => first + index);

async function runRandom(campaign: Campaign, seeds: readonly number[]): Promise<void> {
  const coverage = new Coverage(Object.keys(ACTIONS).filter((name) => ACTIONS[name]?.weight !== 0));
  console.log(`Running ${seeds.length} random sequences from SEED=${seeds[0]}`);
  await Promise.all(
    seeds.map(async (seed, index) => {
      const result = await campaign.run(`seed-${seed}`, { input: seed });
      coverage.add(result);
      if (index % REPEAT_EVERY !== 0) return;
      if (index > 0) console.log(`${index} of ${seeds.length}`);
      await campaign.repeat(`seed-${seed}`, result);
    }),
  );
  console.log(`${coverage.describe()} They are in ${save('unmet-pairs.txt', coverage.unmetPairs())}`);
}

async function runUntilFailure(campaign: Campaign, seeds: readonly number[]): Promise<void> {
  for (const seed of seeds) if (campaign.failures === 0) await campaign.run(`seed-${seed}`, { input: seed });
}

interface Sample {
  readonly size: number;
  readonly seed: number;
}

/** @param sample how many regressions to choose, instead of running all */
async function runStored(campaign: Campaign, sample?: Sample): Promise<void> {
  const all = readStored('regressions');
  const regressions = sample === undefined ? all : sampleOf(all, sample.size, sample.seed);
  console.log(`Running ${regressions.length} of ${all.length} regressions`);
  await Promise.all([
    ...campaign.findings.map((finding) => campaign.confirm(finding)),
    ...regressions.map((stored) => campaign.runStored(stored)),
  ]);
}

/** @param sample how many faults of each operation to choose, instead of running all */
async function runSweeps(
  campaign: Campaign,
  run: Run,
  names: readonly string[],
  sample?: Sample,
  settings: readonly string[] = [],
): Promise<void> {
  const chosen = Object.entries(OPERATIONS).filter(([name]) => names.includes(name) || names.includes('all'));
  await Promise.all(
    chosen.map(async ([name, operation]) => {
      const setup = [operation.setup, ...settings].join(' ');
      const [all, random] = [await sweepOf({ ...operation, setup }, run), dice(`${name} ${sample?.seed}`)];
      const sequences =
        sample === undefined ? all : [...new Set(range(0, sample.size).map(() => random.pick(all)))];
      console.log(`Sweeping ${name}: ${sequences.length} of ${all.length} sequences`);
      await Promise.all(
        sequences.map(async (sequence) => {
          const fault =
            /^at .*|^until .*\n.*/m.exec(sequence.steps.join('\n'))?.[0].replace('\n', ' ') ??
            'without a fault';
          await campaign.runStored({ name: `${name} ${fault}`, sequence });
        }),
      );
      console.log(`Swept ${name}`);
    }),
  );
}

async function simulate(settings: Settings, isCore: boolean, run: Run): Promise<boolean> {
  const { SEED = [], SEQUENCES, STEPS, SWEEP, WITH = [], WITHOUT, SHRINK } = settings;
  const isReplay =
    !isCore && SWEEP === undefined && (STEPS !== undefined || (SEED.length > 0 && SEQUENCES === undefined));
  const campaign = new Campaign(run, { shrinks: SHRINK ?? (STEPS || SWEEP ? 0 : 2), without: WITHOUT });
  const startedAt = performance.now();
  const replay = async (name: string, input: Job['input']): Promise<void> => {
    const { timeline } = await (typeof input === 'number'
      ? campaign.run(name, { input })
      : campaign.runStored({ name, sequence: input }));
    console.log([`== ${name}`, ...timeline].join('\n'));
  };
  const wantsAllStored = STEPS?.includes('all') === true;
  if (isCore) {
    await Promise.all([
      runSweeps(campaign, run, ['all'], { size: CORE.faultsOfEachOperation, seed: SEED[0] ?? 1 }),
      runRandom(campaign, range(SEED[0] ?? 1, CORE.sequences)),
      runStored(campaign, wantsAllStored ? undefined : { size: CORE.regressions, seed: SEED[0] ?? 1 }),
    ]);
  } else if (wantsAllStored) await runStored(campaign);
  else if (SWEEP !== undefined)
    await runSweeps(
      campaign,
      run,
      SWEEP,
      SEQUENCES === undefined ? undefined : { size: SEQUENCES, seed: SEED[0] ?? 1 },
      WITH,
    );
  else if (STEPS !== undefined)
    await Promise.all(
      STEPS.map(async (file) =>
        replay(basename(file, '.steps'), parseSequence(decodeText(readFileSync(file)))),
      ),
    );
  else if (isReplay) await Promise.all(SEED.map((seed) => replay(`seed-${seed}`, seed)));
  else {
    const seeds = seedsWith(WITH, SEED[0] ?? randomInt(2 ** 31), SEQUENCES ?? DEFAULT_SEQUENCES);
    await (WITHOUT === undefined ? runRandom(campaign, seeds) : runUntilFailure(campaign, seeds));
  }
  const seconds = (performance.now() - startedAt) / 1000;
  await campaign.report();
  const { runs, failures, seen } = campaign;
  console.log(
    `Sequences: ${runs} in ${seconds.toFixed(0)} s, or ${Math.round((runs * 3600) / seconds)} an hour. New failures: ${failures}. Open findings: ${seen.size}.`,
  );
  return failures === 0;
}

try {
  const settings = parseSettings(process.env);
  if (typeof settings === 'string') throw new Error(settings);
  const pool = { workers: settings.WORKERS ?? availableParallelism(), without: settings.WITHOUT };
  process.exitCode = (await withPool(pool, (run) =>
    simulate(settings, process.argv[2] === 'core', (job) =>
      run({ ...job, detail: settings.DETAIL ?? 'steps' }),
    ),
  ))
    ? 0
    : 1;
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 2;
}
