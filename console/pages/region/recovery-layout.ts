/** Chooses the rows that a recovery timeline shows, and the lines that connect them. Pure. */
import type { Millis } from '../../../src/domain/base/time.ts';
import type { Mark } from '../../parts/state.tsx';
import type { Interval, Note, RecoveryRow } from './recovery-rows.ts';

type Rows = readonly RecoveryRow[];

export const NOTABLE_ROWS = 15;
/** The other marks need no attention. */
const WORST_LAST: readonly Mark[] = ['warn', 'skip', 'busy', 'act', 'fail'];
export const bySeverity = (a: { readonly mark: Mark }, b: { readonly mark: Mark }): number =>
  WORST_LAST.indexOf(b.mark) - WORST_LAST.indexOf(a.mark);

const barOf = ({ actual, predicted }: RecoveryRow): Interval | undefined => actual ?? predicted;
const latestFirst = (a: RecoveryRow, b: RecoveryRow): number => (barOf(b)?.to ?? 0) - (barOf(a)?.to ?? 0);

/** The last scenario to be ready, the last of its dependencies, and so on. */
function longestChain(rows: Rows): Rows {
  const sorted = rows.toSorted(latestFirst);
  const chain = new Set(sorted.slice(0, 1));
  for (const { after } of chain) {
    const needed = sorted.find(({ key }) => after.includes(key));
    if (needed !== undefined) chain.add(needed);
  }
  return [...chain];
}

/** The end of the longest chain, and then the worst states, the most needed scenarios and the latest. */
export function notableRows(rows: Rows): Rows {
  const dependents = Map.groupBy(
    rows.flatMap(({ after }) => after),
    (key) => key,
  );
  const weight = ({ key }: RecoveryRow): number => dependents.get(key)?.length ?? 0;
  const ranked = new Set([
    ...longestChain(rows).slice(0, NOTABLE_ROWS / 3),
    ...rows.toSorted((a, b) => bySeverity(a, b) || weight(b) - weight(a) || latestFirst(a, b)),
  ]);
  const chosen = new Set([...ranked].slice(0, NOTABLE_ROWS));
  return rows.filter((row) => chosen.has(row));
}

/** The matches, with everything that they wait for. */
export function matchingRows(rows: Rows, query: string): Rows {
  const after = new Map(rows.map((row) => [row.key, row.after]));
  const keys = new Set(rows.flatMap(({ key, state }) => (key.includes(query) || state === query ? key : [])));
  for (const key of keys) for (const needed of after.get(key) ?? []) keys.add(needed);
  return rows.filter(({ key }) => keys.has(key));
}

/** By predicted start, so that rows keep their places while an execution runs. */
export const inStartOrder = (rows: Rows): Rows =>
  rows.toSorted((a, b) => ((a.predicted ?? a.actual)?.from ?? -1) - ((b.predicted ?? b.actual)?.from ?? -1));

export interface Connectors {
  /** A vertical line runs from the end of a bar down to its last dependent. Each row draws its own part. */
  readonly lines: readonly { readonly at: Millis; readonly part: 'first' | 'middle' | 'last' }[];
  /** From the end of each dependency to the start of this row's bar. */
  readonly arrows: readonly Interval[];
}

/** @returns one entry for each row */
export function connectorsOf(rows: Rows): readonly Connectors[] {
  const lastDependent = new Map(
    rows.flatMap((row, index) => (barOf(row) ? row.after.map((key) => [key, index] as const) : [])),
  );
  const trunks = rows.flatMap((row, first) => {
    const [at, last = 0] = [barOf(row)?.to, lastDependent.get(row.key)];
    return at !== undefined && last > first ? { key: row.key, at, first, last } : [];
  });
  return rows.map((row, index) => {
    const crossing = trunks.filter(({ first, last }) => first <= index && index <= last);
    const start = barOf(row)?.from;
    return {
      lines: crossing.map(({ at, first, last }) => ({
        at,
        part: index === first ? 'first' : index === last ? 'last' : 'middle',
      })),
      arrows: crossing.flatMap(({ key, at }) =>
        start !== undefined && row.after.includes(key) ? { from: at, to: start > at ? start : at } : [],
      ),
    };
  });
}

export interface SharedNote extends Note {
  readonly keys: readonly string[];
}

/** Takes the notes that several rows have out of those rows. */
export function shareNotes(all: Rows): { readonly rows: Rows; readonly shared: readonly SharedNote[] } {
  const byText = Map.groupBy(
    all.flatMap(({ key, notes }) => notes.map((note) => ({ key, note }))),
    ({ note }) => note.text,
  );
  return {
    rows: all.map((row) => ({
      ...row,
      notes: row.notes.filter(({ text }) => byText.get(text)?.length === 1),
    })),
    shared: [...byText.values()]
      .flatMap((same) => same.slice(1, 2).map(({ note }) => ({ ...note, keys: same.map(({ key }) => key) })))
      .toSorted(bySeverity),
  };
}
