/**
 * `make bench NAME=replication`: compares Velero and the native engine on the same clusters and S3 server. It also measures
 * the capture of an unchanged source, and the engine's memory. Prints tables, writes the results and a chart, and exits
 * with 1 if a target is missed.
 */

import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { cpus, loadavg, totalmem } from 'node:os';
import { join } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { heapFlags } from '../../hack/harness/operator.ts';
import { startLab } from '../../hack/lab/lab.ts';
import { chart } from './replication-chart.ts';
import { measureClaims } from './replication-claims.ts';
import { measureIdle } from './replication-idle.ts';
import type { MemoryTask } from './replication-memory.ts';
import {
  type Findings,
  judge,
  labelOf,
  type Machine,
  type Memory,
  tables,
  WAYS,
  type Way,
} from './replication-report.ts';
import { type Measured, measureRound } from './replication-rounds.ts';
import { loadSource, prepareWorld, type World } from './replication-world.ts';

const USAGE = `node test/bench/replication.ts [options]
  --sizes 200,2000   objects per workload, in multiples of 8
  --large            add one round with 10,000 objects, which takes Velero minutes
  --rounds 3         rounds per size
  --claims 10,100    PVCs per workload with volume data, measured last; 0 skips them
  --memory 10000     objects for the memory measurement; 0 skips it
  --out docs/figures where replication.json and replication.svg are written`;
const LARGE = 10_000;
/** Objects in the warm-up round, which keeps compilation, connections and cold caches out of the results. */
const WARM_UP = 80;

interface Options {
  readonly sizes: readonly number[];
  readonly rounds: number;
  readonly claims: readonly number[];
  readonly memory: number;
  readonly out: string;
}

function optionsOf(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      sizes: { type: 'string', default: '200,2000' },
      large: { type: 'boolean', default: false },
      rounds: { type: 'string', default: '3' },
      claims: { type: 'string', default: '10,100' },
      memory: { type: 'string', default: '10000' },
      out: { type: 'string', default: 'docs/figures' },
    },
  });
  const count = (name: string, text: string): number => {
    if (/^\d+$/.test(text)) return Number(text);
    throw new Error(`--${name}: "${text}" is not a whole number\n${USAGE}`);
  };
  const counts = (name: string, text: string): readonly number[] =>
    text.split(',').map((one) => count(name, one));
  const sizes = counts('sizes', values.sizes);
  return {
    sizes: values.large ? [...sizes, LARGE] : sizes,
    rounds: Math.max(count('rounds', values.rounds), 1),
    claims: counts('claims', values.claims).filter((claims) => claims > 0),
    memory: count('memory', values.memory),
    out: values.out,
  };
}

/** Unique, because an attached lab keeps the objects of earlier runs. */
const run = Date.now().toString(36);

/** @param keep receives the partial results after each measurement */
async function measure(
  world: World,
  options: Options,
  keep: (findings: Findings) => void,
): Promise<Findings> {
  let findings = begin();
  await loadSource(world, `warm-${run}`, WARM_UP);
  await measureRound({
    world,
    namespace: `warm-${run}`,
    objects: WARM_UP,
    name: `w-${run}`,
    veleroFirst: true,
  });
  for (const objects of options.sizes) {
    findings = await measureSize(world, objects, objects >= LARGE ? 1 : options.rounds, findings);
    keep(findings);
  }
  if (options.memory > 0) findings = { ...findings, memory: await measureMemory(world, options.memory) };
  keep(findings);
  if (options.claims.length === 0) return ended(findings);
  const { claims: sizes, rounds } = options;
  const progress = (line: string) => console.log(line);
  return { ...ended(findings), claims: await measureClaims(world, { sizes, rounds, run, progress }) };
}

const now = (): string => new Date().toISOString();
const ended = (findings: Findings): Findings => ({ ...findings, finishedAt: now() });
const begin = (): Findings => ({
  startedAt: now(),
  finishedAt: now(),
  machine: machine(),
  load: [],
  timings: [],
  idle: [],
  archives: [],
});

async function measureSize(
  world: World,
  objects: number,
  rounds: number,
  before: Findings,
): Promise<Findings> {
  const namespace = `load-${run}-${objects}`;
  await loadSource(world, namespace, objects);
  const load: number[] = [];
  const results: Measured[] = [];
  for (let number = 0; number < rounds; number += 1) {
    load.push(loadavg()[0] ?? Number.NaN);
    const name = `r${number}-${run}-${objects}`;
    const round = await measureRound({ world, namespace, objects, name, veleroFirst: number % 2 === 0 });
    console.log(`${objects} objects, round ${number + 1}: ${described(round.seconds)}`);
    results.push(round);
  }
  const timings = WAYS.map((way) => ({
    objects,
    way,
    seconds: results.map((result) => rounded(result.seconds.get(way) ?? Number.NaN)),
  }));
  const idle = await measureIdle(world, namespace, objects);
  return ended({
    ...before,
    load: [...before.load, ...load],
    timings: [...before.timings, ...timings],
    idle: [...before.idle, idle],
    archives: [
      ...before.archives,
      { objects, bytes: Math.max(...results.map((result) => result.archiveBytes)) },
    ],
  });
}

const rounded = (seconds: number): number => Math.round(seconds * 1000) / 1000;
const described = (round: ReadonlyMap<Way, number>): string =>
  [...round].map(([way, seconds]) => `${labelOf(way)} ${seconds.toFixed(2)} s`).join(', ');

/** Runs in a separate process, so that this process's memory is not counted. */
async function measureMemory(world: World, objects: number): Promise<Memory> {
  const namespace = `memory-${run}`;
  await loadSource(world, namespace, objects);
  const { endpoint, region, accessKeyId, secretAccessKey } = world.velero.s3;
  const task: MemoryTask = {
    sourceKubeconfig: await world.lab.source.linkedKubeconfig(),
    recoveryKubeconfig: await world.lab.recovery.linkedKubeconfig(),
    s3: { endpoint, region, accessKeyId, secretAccessKey },
    namespace,
  };
  const root = join(import.meta.dirname, '..', '..');
  const compiler = join(root, 'node_modules', '.bin', 'tsc');
  await promisify(execFile)(compiler, ['-p', join(root, 'test/bench/tsconfig.memory.json')]);
  const program = join(root, 'dist/bench-memory/test/bench/replication-memory.js');
  const printed = await new Promise<string>((resolve, reject) => {
    const child = execFile(process.execPath, [...heapFlags(), program], (error, stdout, stderr) =>
      error === null ? resolve(stdout) : reject(new Error(stderr, { cause: error })),
    );
    child.stdin?.end(JSON.stringify(task));
  });
  return { objects, mebibytes: Number(printed) };
}

function machine(): Machine {
  const [first, ...others] = cpus();
  return {
    processor: first?.model ?? 'unknown',
    cores: others.length + 1,
    memoryGiB: Math.round(totalmem() / 1024 ** 3),
    node: process.version,
  };
}

function write(folder: string, findings: Findings): void {
  mkdirSync(folder, { recursive: true });
  // Put each series of numbers on one line, as the project's formatter requires.
  const json = JSON.stringify({ ...findings, promises: judge(findings) }, undefined, 2).replaceAll(
    /\[\s+([-\d.,\s]+?)\s+\]/g,
    (_, series: string) => `[${series.replaceAll(/\s+/g, ' ')}]`,
  );
  writeFileSync(join(folder, 'replication.json'), `${json}\n`);
  writeFileSync(join(folder, 'replication.svg'), chart(findings));
}

const options = optionsOf(process.argv.slice(2));
const lab = await startLab({ progress: (line) => console.log(line) });
try {
  const world = await prepareWorld(lab, (line) => console.log(line));
  const keep = (findings: Findings): void => write(options.out, findings);
  try {
    const findings = await measure(world, options, keep);
    keep(findings);
    console.log(`\n${tables(findings)}`);
    if (!judge(findings).every(({ held }) => held)) process.exitCode = 1;
  } finally {
    await world.close();
  }
} finally {
  await lab.stop();
}
