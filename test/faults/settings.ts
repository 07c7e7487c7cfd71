/** Parses the variables of `make test-faults`. Pure. */
import type { Sequence } from './sequence-types.ts';

export interface Settings {
  /** The seeds to run, in order. A soak test takes as many as fit into its duration. */
  readonly seeds: readonly number[];
  readonly soakMinutes: number | undefined;
  /** Default: each seed chooses. */
  readonly volumes?: Sequence['volumes'];
}

const DEFAULT_SEQUENCES = 10;
/** No sequence takes less than ten seconds. */
const MAX_SEQUENCES_PER_MINUTE = 6;

/** @throws Error naming the variable that is invalid */
export function parseSettings(environment: NodeJS.ProcessEnv): Settings {
  const numbers = (variable: string, pattern: RegExp): readonly number[] => {
    const text = environment[variable] ?? '';
    if (text === '') return [];
    if (!pattern.test(text)) throw new Error(`${variable} is "${text}": write a whole number above 0`);
    return [...new Set(text.split(',').map(Number))];
  };
  const [soakMinutes] = numbers('SOAK', /^[1-9]\d{0,3}$/);
  const usual = soakMinutes === undefined ? DEFAULT_SEQUENCES : soakMinutes * MAX_SEQUENCES_PER_MINUTE;
  const [count = usual] = numbers('SEQUENCES', /^[1-9]\d{0,4}$/);
  const listed = numbers('SEED', /^[1-9]\d{0,9}(,[1-9]\d{0,9})*$/);
  const [first = 1] = listed;
  const seeds = listed.length > 1 ? listed : Array.from({ length: count }, (_, index) => first + index);
  const volumes = environment['VOLUMES'] ?? '';
  if (volumes === '') return { seeds, soakMinutes };
  if (volumes !== 'Mover' && volumes !== 'Blocks' && volumes !== 'SnapshotHandle')
    throw new Error(`VOLUMES is "${volumes}": write Mover, Blocks or SnapshotHandle`);
  return { seeds, soakMinutes, volumes };
}
