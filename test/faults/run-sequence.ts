/** Runs one sequence from deployment to cleanup, and saves the evidence if it fails. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createAdministrator } from './administrator.ts';
import {
  deployApplication,
  NAMESPACE,
  nameOf,
  protectApplication,
  removeApplication,
} from './application.ts';
import { check, unmetGoals } from './check.ts';
import { comparedMoves } from './check-data.ts';
import { createFaults } from './faults.ts';
import type { History } from './history.ts';
import { isOperatorRunning, startRecorder } from './recorder.ts';
import { describeStep } from './sequence.ts';
import type { Sequence } from './sequence-types.ts';
import type { Site } from './site.ts';
import { perform, type Run } from './steps.ts';
import { writeLedger } from './volume.ts';

const RESULTS = join(import.meta.dirname, '..', '..', 'test-results', 'faults');

export interface Outcome {
  /** The violated invariants, and any error that ended the sequence early. */
  readonly failures: readonly string[];
  /** The steps and commands, with the seconds since the start. */
  readonly log: readonly string[];
  /** The number of moves whose data was compared with the acknowledged writes. */
  readonly moves: number;
  readonly advised: number;
  /** The directory with the evidence of a failure. */
  readonly evidence: string;
}

/** @throws if the lab cannot be returned to a clean state, so that no further sequence can run */
export async function runSequence(
  site: Site,
  sequence: Sequence,
  report: (outcome: Outcome) => void,
): Promise<void> {
  const name = nameOf(sequence);
  const began = Date.now();
  const [firstEvent, logOffset] = [site.webhook.events.length, (await site.antipode.log()).length];
  const lines: string[] = [];
  const log = (line: string): void => {
    lines.push(`${new Date().toISOString().slice(11, 19)} ${line}`);
  };
  const run: Run = {
    site,
    name,
    volumes: sequence.volumes,
    log,
    recorder: startRecorder(site, name),
    faults: createFaults(site),
    administrator: createAdministrator(site, name, log),
    checkpoints: [],
    readBacks: [],
    awaited: new Set(),
    edits: 0,
    advised: 0,
  };
  const errors: string[] = [];
  try {
    await prepare(run, sequence, began);
    for (const step of sequence.steps) {
      log(describeStep(step));
      if (await perform(run, step)) continue;
      const unfinished = run.recorder.executions().filter(({ finishedAt }) => finishedAt === undefined);
      errors.push(
        ...unfinished.map(({ name: execution, phase }) => `DRExecution ${execution} is still ${phase}`),
      );
      break;
    }
  } catch (error) {
    errors.push(`The sequence could not continue: ${String(error)}`);
  }
  log('done');
  await run.recorder.stop();
  const { recorder, checkpoints, readBacks, damagedAt, advised } = run;
  const { samples, writes } = recorder;
  const history: History = {
    samples,
    writes,
    executions: recorder.executions(),
    checkpoints,
    readBacks,
    damagedAt,
    forgotten: run.forgotten,
    overwrittenPrimaries: site.replicator.system(name).overwritten,
  };
  const failures = [...check(history).map(({ invariant, message }) => `${invariant}: ${message}`), ...errors];
  const evidence = join(RESULTS, name);
  report({ failures, log: lines, moves: comparedMoves(history).length, advised, evidence });
  await run.faults.end({ kind: 'objective killed' });
  if (failures.length > 0)
    await save(evidence, {
      'steps.txt': [...lines, ...failures].join('\n'),
      'history.json': JSON.stringify(history),
      'notifications.json': JSON.stringify(site.webhook.events.slice(firstEvent), undefined, 2),
      'objects.json': await site.lab.objective.kubectl([
        '-n',
        NAMESPACE,
        'get',
        'drs,drx,rp,rh',
        '-o',
        'json',
      ]),
      'operator.log': (await site.antipode.log()).slice(logOffset),
    });
  await run.faults.endAll();
  if (!isOperatorRunning(site)) await site.antipode.killAndRestart();
  await removeApplication(site, name);
}

/** Resolves when the application has data, is protected and is served under its hostname. */
async function prepare({ site, recorder }: Run, sequence: Sequence, from: number): Promise<void> {
  await deployApplication(site, sequence);
  const hasData = await recorder.until(120, () => recorder.writes.length > 0);
  const [written] = recorder.writes;
  if (!hasData || written === undefined) throw new Error('the application did not start');
  writeLedger(written.volume);
  await site.lab.objective.kubectl([
    'wait',
    'rh',
    '--all',
    '--for=jsonpath={.status.verdict}=Healthy',
    '--timeout=120s',
  ]);
  await protectApplication(site, sequence);
  const goal = { from, needsPoints: true };
  if (!(await recorder.until(180, (sample) => unmetGoals(sample, goal).length === 0)))
    throw new Error(`before any fault, ${unmetGoals(await recorder.sample(), goal).join('; ')}`);
}

async function save(directory: string, files: Readonly<Record<string, string>>): Promise<void> {
  await mkdir(directory, { recursive: true });
  for (const [file, text] of Object.entries(files)) await writeFile(join(directory, file), text);
}
