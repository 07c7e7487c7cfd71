/**
 * Chooses which due captures start now: earliest deadline first (Liu and Layland 1973), with a concurrency limit per
 * source region. There is no global limit, so a slow or unreachable region fills only its own slots and never delays
 * scenarios in other regions.
 *
 * Within a region, long captures have separate slots. A capture holds its slot until it ends, so a few that wait for
 * snapshots or move data for hours would otherwise block those that need only seconds.
 */
import { compareText } from '../graph/sorting.ts';
import { type Millis, minutes, type Tick, tick } from '../time.ts';
import { type PastCaptures, usualDuration } from './past-captures.ts';

/** `unknown`: the capture was never measured and may turn out to be either. */
export type Length = 'short' | 'long' | 'unknown';

/** A capture that takes longer is waiting for storage or moving data. */
const LONG_CAPTURE_THRESHOLD = minutes(1);
/** Postpones a deadline by at most 31 RPOs, so that a scenario is retried after it has been fixed. */
const MAX_DOUBLINGS = 5;

export interface CaptureRequest {
  /** The scenario's key. Each scenario has at most one request. */
  readonly key: string;
  /** The region that is read. */
  readonly region: string;
  /** See {@link captureDeadline}. */
  readonly deadline: Tick;
  readonly length: Length;
}

export interface RunningCapture {
  readonly region: string;
  /** The length that was expected when it started. */
  readonly length: Length;
  readonly lasted: Millis;
}

export interface CaptureChoice {
  /** Keys to start now, most urgent first. */
  readonly start: readonly string[];
  /** For each waiting capture, the number in its region that are running or have an earlier deadline. */
  readonly ahead: ReadonlyMap<string, number>;
}

/** @param lastTook the duration of the last attempt, whether or not it succeeded */
export function lengthOf(lastTook: Millis | undefined, durations: readonly Millis[]): Length {
  if (lastTook === undefined && durations.length === 0) return 'unknown';
  return Math.max(lastTook ?? 0, usualDuration(durations)) > LONG_CAPTURE_THRESHOLD ? 'long' : 'short';
}

/**
 * Returns the deadline by which a capture should be verified. A capture that keeps failing loses priority: its deadline
 * is no earlier than its last attempt, and the postponement doubles with each further failure. The deadline is fixed
 * while the capture waits, so it eventually gets a slot.
 * @param expires when the newest verified point becomes older than the RPO
 */
export function captureDeadline(
  { last, consecutiveFailures }: PastCaptures,
  rpo: Millis,
  expires: Tick,
): Tick {
  if (last === undefined || consecutiveFailures === 0) return expires;
  const doublings = Math.min(consecutiveFailures - 1, MAX_DOUBLINGS);
  return tick(Math.max(expires, last.endedAt + rpo * (2 ** doublings - 1)));
}

/**
 * @param requests the captures that are due and not running
 * @param perRegion the number of slots per region for short captures, and the same number for long ones
 */
export function chooseCaptures(
  requests: readonly CaptureRequest[],
  running: readonly RunningCapture[],
  perRegion: number,
): CaptureChoice {
  const taken = new Map<string, number>();
  const queued = new Map<string, number>();
  const add = (counts: Map<string, number>, region: string, slot: Slot): void => {
    for (const name of [region, `${slot} ${region}`]) counts.set(name, (counts.get(name) ?? 0) + 1);
  };
  for (const { region, length, lasted } of running)
    for (const counts of [taken, queued])
      add(counts, region, lasted > LONG_CAPTURE_THRESHOLD ? 'long' : slotFor(length));
  const start: string[] = [];
  const ahead = new Map<string, number>();
  for (const { key, region, length } of requests.toSorted(byDeadline)) {
    const slot = slotFor(length);
    const isFree = (taken.get(`${slot} ${region}`) ?? 0) < perRegion;
    if (isFree && (taken.get(region) ?? 0) < perRegion * totalLimitFactor(length)) {
      start.push(key);
      add(taken, region, slot);
    } else ahead.set(key, queued.get(isFree ? region : `${slot} ${region}`) ?? 0);
    add(queued, region, slot);
  }
  return { start, ahead };
}

type Slot = 'short' | 'long';

/** A capture of unknown length starts in a short slot, and releases it if it turns out to be long. */
const slotFor = (length: Length): Slot => (length === 'long' ? 'long' : 'short');

/**
 * The limit on all captures in a region, as a multiple of `perRegion`. Without it, captures that release their short
 * slot could pile up without bound. The last share is reserved for captures known to be short.
 */
const totalLimitFactor = (length: Length): number => (length === 'short' ? 3 : 2);

const byDeadline = (a: CaptureRequest, b: CaptureRequest): number =>
  a.deadline - b.deadline || compareText(a.key, b.key);
