/**
 * The results of the replication benchmark, its targets, and the tables that show both. This module has no I/O.
 */

/** The measured operations in display order. These values are stored in docs/figures/replication.json. */
export const WAYS = [
  'Velero backup',
  'native capture',
  'native capture and proof',
  'Velero restore',
  'native restore',
  'bare client apply',
] as const;
export type Way = (typeof WAYS)[number];
/** The operations that are also measured with PVCs. */
export const CLAIM_WAYS = WAYS.filter((way) => way !== 'bare client apply');

/** Returns an operation's label for tables and the chart. */
export const labelOf = (way: Way): string =>
  way === 'native capture and proof' ? 'native capture and verify' : way;

interface Rounds {
  readonly way: Way;
  /** The duration of each round, in order. */
  readonly seconds: readonly number[];
}
/** One operation at one size. */
export interface Timing extends Rounds {
  readonly objects: number;
}
/** One operation on this many PVCs with data. */
export interface ClaimTiming extends Rounds {
  readonly claims: number;
}

/** Capture cycles with an unchanged source. */
export interface Idle {
  readonly objects: number;
  readonly millis: readonly number[];
  /** Requests to the source's API server, including those that maintain the mirror. */
  readonly requests: readonly number[];
  /** The durations of verified captures after one object has changed. */
  readonly changedSeconds: readonly number[];
}

export interface Memory {
  readonly objects: number;
  /** The peak RSS, in MiB, of a process that ran only the native engine. */
  readonly mebibytes: number;
}

export interface Machine {
  readonly processor: string;
  readonly cores: number;
  readonly memoryGiB: number;
  readonly node: string;
}

export interface Findings {
  readonly startedAt: string;
  readonly finishedAt: string;
  readonly machine: Machine;
  /** One-minute load averages before each round. A value above the number of cores indicates other load. */
  readonly load: readonly number[];
  readonly timings: readonly Timing[];
  readonly idle: readonly Idle[];
  /** The bytes that the native engine uploads after a change, excluding the manifest and listings. */
  readonly archives: readonly { readonly objects: number; readonly bytes: number }[];
  readonly memory?: Memory;
  readonly claims?: readonly ClaimTiming[];
}

export interface Verdict {
  readonly what: string;
  /** Includes the unit. */
  readonly measured: string;
  readonly promised: string;
  readonly held: boolean;
}

/** The speed targets apply from this many objects. Below it, fixed costs dominate. */
const MIN_OBJECTS_FOR_TARGETS = 2_000;
const RESTORE_TIMES_VELERO = 10;
const RESTORE_SHARE_OF_BARE = 1.2;
const CAPTURE_SHARE_OF_VELERO = 0.25;
const IDLE_MILLIS = 200;
const IDLE_REQUESTS = 5;
const MEMORY_MIB = 400;

export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN;
}

/**
 * Returns the time of `way` relative to `than`. It takes the median of the per-round ratios, because operations in the
 * same round ran under similar load.
 * @param timings all for the same size
 */
function ratioOf(timings: readonly Rounds[], way: Way, than: Way): number {
  const secondsOf = (wanted: Way): readonly number[] =>
    timings.find((timing) => timing.way === wanted)?.seconds ?? [];
  const others = secondsOf(than);
  return median(secondsOf(way).map((taken, round) => taken / (others[round] ?? Number.NaN)));
}

const sizesOf = ({ timings }: Findings): readonly number[] => [
  ...new Set(timings.map(({ objects }) => objects)),
];
const timingsOf = ({ timings }: Findings, objects: number): readonly Timing[] =>
  timings.filter((timing) => timing.objects === objects);
const counted = (count: number): string => `${count.toLocaleString('en')} objects`;

/** Checks the targets. A target that was not measured is omitted, and a figure that is NaN misses its target. */
export function judge(findings: Findings): readonly Verdict[] {
  const large = sizesOf(findings).filter((objects) => objects >= MIN_OBJECTS_FOR_TARGETS);
  const idle = findings.idle.filter(({ objects }) => objects >= MIN_OBJECTS_FOR_TARGETS);
  const { memory } = findings;
  return [
    ...large.flatMap((objects) => judgeSpeed(findings, objects)),
    ...idle.map((cycles) => judgeChange(cycles, findings)),
    ...idle.flatMap(judgeIdle),
    ...(memory === undefined ? [] : [judgeMemory(memory)]),
  ];
}

function judgeSpeed(findings: Findings, objects: number): readonly Verdict[] {
  const timings = timingsOf(findings, objects);
  const faster = ratioOf(timings, 'Velero restore', 'native restore');
  const share = 1 / ratioOf(timings, 'native restore', 'bare client apply');
  const capture = ratioOf(timings, 'native capture and proof', 'Velero backup');
  return [
    {
      what: `restore of ${counted(objects)}, speed relative to Velero`,
      measured: `${faster.toFixed(1)} x`,
      promised: `>= ${RESTORE_TIMES_VELERO} x`,
      held: faster >= RESTORE_TIMES_VELERO,
    },
    {
      what: `restore of ${counted(objects)}, rate relative to the bare client`,
      measured: percent(share),
      promised: `>= ${percent(RESTORE_SHARE_OF_BARE)}`,
      held: share >= RESTORE_SHARE_OF_BARE,
    },
    {
      what: `verified capture of ${counted(objects)}, time relative to Velero`,
      measured: `${capture.toFixed(3)} x`,
      promised: `<= ${CAPTURE_SHARE_OF_VELERO} x`,
      held: capture <= CAPTURE_SHARE_OF_VELERO,
    },
  ];
}

function judgeChange({ objects, changedSeconds }: Idle, findings: Findings): Verdict {
  const velero = timingsOf(findings, objects).find(({ way }) => way === 'Velero backup');
  const share = median(changedSeconds) / median(velero?.seconds ?? []);
  return {
    what: `verified capture of ${counted(objects)} after one change, time relative to Velero`,
    measured: `${share.toFixed(3)} x`,
    promised: `<= ${CAPTURE_SHARE_OF_VELERO} x`,
    held: share <= CAPTURE_SHARE_OF_VELERO,
  };
}

function judgeIdle({ objects, millis, requests }: Idle): readonly Verdict[] {
  const [time, most] = [median(millis), Math.max(...requests)];
  return [
    {
      what: `capture of an unchanged source, ${counted(objects)}`,
      measured: `${time.toFixed(1)} ms`,
      promised: `< ${IDLE_MILLIS} ms`,
      held: time < IDLE_MILLIS,
    },
    {
      what: `  its requests to the source, at most`,
      measured: String(most),
      promised: `< ${IDLE_REQUESTS}`,
      held: most < IDLE_REQUESTS,
    },
  ];
}

function judgeMemory({ objects, mebibytes }: Memory): Verdict {
  return {
    what: `memory of the engine, ${counted(objects)}`,
    measured: `${mebibytes.toFixed(0)} MiB`,
    promised: `<= ${MEMORY_MIB} MiB`,
    held: mebibytes <= MEMORY_MIB,
  };
}

const percent = (share: number): string => `${(share * 100).toFixed(0)} %`;

/** Returns Markdown, so that the output can be pasted into the docs. */
export function tables(findings: Findings): string {
  const { claims = [] } = findings;
  const promises = [
    ['figure', 'measured', 'target', ''],
    ...judge(findings).map(({ what, measured, promised, held }) => [
      what,
      measured,
      promised,
      held ? 'met' : 'MISSED',
    ]),
  ];
  const ofObjects = sizesOf(findings).flatMap((objects) => rowsOf(timingsOf(findings, objects), objects));
  const ofClaims = [...new Set(claims.map((timing) => timing.claims))].flatMap((count) =>
    rowsOf(
      claims.filter((timing) => timing.claims === count),
      count,
    ),
  );
  const shown = [markdown([headed('objects'), ...ofObjects]), markdown(promises)];
  if (claims.length > 0) shown.splice(1, 0, markdown([headed('PVCs'), ...ofClaims]));
  return `${shown.join('\n\n')}\n`;
}

const headed = (what: string): readonly string[] => [
  what,
  'operation',
  'median',
  'range',
  `${what}/s`,
  'time relative to Velero',
];

/** @param timings all for the same size */
function rowsOf(timings: readonly Rounds[], count: number): readonly (readonly string[])[] {
  return timings.map(({ way, seconds }) => {
    const middle = median(seconds);
    const velero = isCapture(way) ? 'Velero backup' : 'Velero restore';
    return [
      count.toLocaleString('en'),
      labelOf(way),
      `${middle.toFixed(2)} s`,
      `${Math.min(...seconds).toFixed(2)} - ${Math.max(...seconds).toFixed(2)} s`,
      (count / middle).toFixed(count / middle < 10 ? 1 : 0),
      `${ratioOf(timings, way, velero).toFixed(2)} x`,
    ];
  });
}

export const isCapture = (way: Way): boolean => way === 'Velero backup' || way.startsWith('native capture');

function markdown(rows: readonly (readonly string[])[]): string {
  const widths = (rows[0] ?? []).map((_, column) =>
    Math.max(...rows.map((row) => (row[column] ?? '').length)),
  );
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join(' | ')} |`;
  const [heading = [], ...rest] = rows;
  return [line(heading), line(widths.map((width) => '-'.repeat(width))), ...rest.map(line)].join('\n');
}
