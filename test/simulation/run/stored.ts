/**
 * The stored sequences. Those in `regressions/` must pass. Those in `findings/` are faults that are not fixed yet: they
 * must still fail, and their comments say how to recognise the same fault in a random run.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Violation } from '../invariants/checks.ts';
import { dice } from '../kernel/random.ts';
import { formatSequence, parseSequence, type Sequence } from '../sequence.ts';

export interface Stored {
  readonly name: string;
  readonly sequence: Sequence;
  /** `# violation: PATTERN` must match `check: message`. */
  readonly violation: RegExp | undefined;
  /** Each `# after: PATTERN` must match the sequence's text. */
  readonly after: readonly RegExp[];
}

export function parseStored(name: string, text: string): Stored {
  const patterns = (key: string): RegExp[] =>
    [...text.matchAll(new RegExp(`^# ${key}: (.+)$`, 'gm'))].map(
      ([, pattern = '']) => new RegExp(pattern, 'ms'),
    );
  return {
    name,
    sequence: parseSequence(text),
    violation: patterns('violation')[0],
    after: patterns('after'),
  };
}

export function readStored(folder: 'findings' | 'regressions'): Stored[] {
  const directory = join(import.meta.dirname, '..', folder);
  // Git keeps no empty folder.
  if (folder === 'findings' && !existsSync(directory)) return [];
  return readdirSync(directory)
    .filter((file) => file.endsWith('.steps'))
    .toSorted()
    .map((file) => parseStored(basename(file, '.steps'), readFileSync(join(directory, file), 'utf8')));
}

/** A further sequence replaces at most one of the sample, so that it exposes no unrelated failure. */
export function sampleOf(all: readonly Stored[], size: number, seed: number): Stored[] {
  const rank = ({ name }: Stored): number => dice(`${name} ${seed}`).next();
  return all.toSorted((a, b) => rank(a) - rank(b)).slice(0, size);
}

export const explains = (finding: Stored, { check, message }: Violation, sequence: Sequence): boolean =>
  finding.violation?.test(`${check}: ${message}`) === true &&
  finding.after.every((pattern) => pattern.test(formatSequence(sequence)));
