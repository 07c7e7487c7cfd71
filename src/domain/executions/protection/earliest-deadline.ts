/**
 * Chooses which due captures start now: earliest deadline first (Liu and Layland 1973), with a concurrency limit per
 * source region. There is no global limit, so a slow or unreachable region fills only its own slots and never delays
 * scenarios in other regions.
 *
 * Within a region, long captures have separate slots. A capture holds its slot until it ends, so a few that wait for
 * snapshots or move data for hours would otherwise block those that need only seconds.
 *
 * A capture that renews a recovery point never waits for a first capture, whose duration is unknown. First captures get
 * the slots that are left. If none is, they have one slot of their own: a busy region must still protect new
 * applications, but each costs the operator as much as several renewals.
 */
import { compareText } from '../../base/sorting.ts';
import { type Millis, minutes, type Tick, tick } from '../../base/time.ts';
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
  /** The scenario has no recovery point yet. Default: false. */
  readonly isFirst?: boolean;
}

export interface RunningCapture extends Pick<CaptureRequest, 'region' | 'isFirst'> {
  /** The length that was expected when it started. */
  readonly length: Length;
  readonly lasted: Millis;
}

export interface CaptureChoice {
  /** Keys to start now, most urgent first. */
  readonly start: readonly string[];
  /** For each waiting capture, the number in its region that are running or go before it. */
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
  const loads = new Map<string, Record<'renewals' | 'all' | 'queued', Counts>>();
  const loadOf = (region: string) =>
    loads.getOrInsertComputed(region, () => ({ renewals: none(), all: none(), queued: none() }));
  const take = ({ region, isFirst }: CaptureRequest | RunningCapture, slot: Slot): void => {
    const { renewals, all, queued } = loadOf(region);
    for (const counts of isFirst === true ? [all, queued] : [renewals, all, queued]) counts[slot] += 1;
  };
  for (const capture of running)
    take(capture, capture.lasted > LONG_CAPTURE_THRESHOLD ? 'long' : slotFor(capture.length));
  const start: string[] = [];
  const ahead = new Map<string, number>();
  for (const request of requests.toSorted(byUrgency)) {
    const { key, region, length, isFirst = false } = request;
    const { renewals, all, queued } = loadOf(region);
    const [slot, taken] = [slotFor(length), isFirst ? all : renewals];
    const isFree = taken[slot] < perRegion;
    const isOnlyFirst = isFirst && total(all) === total(renewals);
    if (isOnlyFirst || (isFree && total(taken) < perRegion * totalLimitFactor(length))) {
      start.push(key);
      take(request, slot);
    } else {
      ahead.set(key, isFree ? total(queued) : queued[slot]);
      queued[slot] += 1;
    }
  }
  return { start, ahead };
}

type Slot = 'short' | 'long';
type Counts = Record<Slot, number>;

const none = (): Counts => ({ short: 0, long: 0 });
const total = ({ short, long }: Counts): number => short + long;

/** A capture of unknown length starts in a short slot, and releases it if it turns out to be long. */
const slotFor = (length: Length): Slot => (length === 'long' ? 'long' : 'short');

/**
 * The limit on all captures in a region, as a multiple of `perRegion`. Without it, captures that release their short
 * slot could pile up without bound. The last share is reserved for captures known to be short.
 */
const totalLimitFactor = (length: Length): number => (length === 'short' ? 3 : 2);

const byUrgency = (a: CaptureRequest, b: CaptureRequest): number =>
  Number(a.isFirst ?? false) - Number(b.isFirst ?? false) ||
  a.deadline - b.deadline ||
  compareText(a.key, b.key);
