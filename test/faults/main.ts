/** Implements `make test-faults`. README.md describes the method. */
import { judgeMemory } from './memory.ts';
import { type Outcome, runSequence } from './run-sequence.ts';
import { dataFaultsOf, generateSequence, interventionsOf, sparingOperator } from './sequence.ts';
import type { Sequence } from './sequence-types.ts';
import { parseSettings, type Settings } from './settings.ts';
import { type Site, withSite } from './site.ts';

const MEMORY_INTERVAL_MILLIS = 5000;

const secondsSince = (start: number): number => Math.round((performance.now() - start) / 1000);

/** @returns whether every sequence passed */
async function runSequences(site: Site, { seeds, soakMinutes, volumes }: Settings): Promise<boolean> {
  const began = performance.now();
  const outcomes: Outcome[] = [];
  for (const seed of seeds) {
    if (soakMinutes !== undefined && secondsSince(began) >= soakMinutes * 60) break;
    const generated = generateSequence(seed, volumes);
    const sequence = soakMinutes === undefined ? generated : sparingOperator(generated);
    const repeat = `make test-faults SEQUENCES=1 SEED=${seed} VOLUMES=${sequence.volumes}${soakMinutes === undefined ? '' : ` SOAK=${soakMinutes}`}`;
    const start = performance.now();
    await runSequence(site, sequence, (outcome) => {
      outcomes.push(outcome);
      console.log(describeOutcome(sequence, outcome, secondsSince(start), repeat));
    });
  }
  const failed = outcomes.filter(({ failures }) => failures.length > 0).length;
  const total = (key: 'moves' | 'advised'): number =>
    outcomes.reduce((sum, outcome) => sum + outcome[key], 0);
  console.log(
    `${outcomes.length} sequences in ${secondsSince(began)} s, ${failed} failed. Moves compared: ${total('moves')}. Commands from notifications: ${total('advised')}.`,
  );
  return failed === 0;
}

function describeOutcome(sequence: Sequence, outcome: Outcome, seconds: number, repeat: string): string {
  const { failures, log, moves, advised, evidence } = outcome;
  const traits = [
    sequence.mode,
    sequence.volumes,
    ...dataFaultsOf(sequence),
    ...interventionsOf(sequence).slice(-1),
  ];
  const facts = `seed ${sequence.seed} (${traits.join(', ')}): ${seconds} s, moves ${moves}, commands ${advised}`;
  if (failures.length === 0) return `ok   ${facts}`;
  return [`FAIL ${facts}`, ...log, ...failures, `Evidence: ${evidence}`, `Repeat with: ${repeat}`].join(
    '\n     ',
  );
}

/** Runs sequences with one operator process, and samples its memory. */
async function soak(site: Site, settings: Settings): Promise<boolean> {
  const operator = site.antipode.operator();
  const readings: Promise<readonly PromiseSettledResult<number>[]>[] = [];
  const timer = setInterval(
    () => readings.push(Promise.allSettled([operator.memory()])),
    MEMORY_INTERVAL_MILLIS,
  );
  const hasPassed = await runSequences(site, settings).finally(() => clearInterval(timer));
  const results = (await Promise.all(readings)).flat();
  const samples = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
  const { isFlat, message } =
    samples.length === results.length
      ? judgeMemory(samples)
      : { isFlat: false, message: 'the operator exited during the soak test' };
  console.log(`${isFlat ? 'ok  ' : 'FAIL'} ${message}`);
  return hasPassed && isFlat;
}

const settings = parseSettings(process.env);
const hasPassed = await withSite((site) =>
  (settings.soakMinutes === undefined ? runSequences : soak)(site, settings),
);
process.exitCode = hasPassed ? 0 : 1;
