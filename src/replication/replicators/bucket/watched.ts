/** Measures a server's own bucket replication, by writing a canary object and reading it on the other side. */
import type { BucketSpec } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { counted } from '../../../domain/base/first-few.ts';
import {
  between,
  type Clock,
  elapsed,
  type Instant,
  instant,
  millis,
  rpoOf,
  seconds,
  type Tick,
} from '../../../domain/base/time.ts';
import { REPLICATOR_FOLDER } from '../../../domain/data/mover/task.ts';
import {
  failed,
  finished,
  initializing,
  type Replicator,
  type ReplicatorDeps,
  type Subject,
  stalled,
  waiting,
} from '../replicator.ts';
import {
  archiveScanner,
  checkReadable,
  openBucket,
  promoteBucket,
  SCAN_BUDGET,
  SCAN_INTERVAL,
} from './bucket.ts';
import type { Bucket, BucketObject } from './bucket-access.ts';

const INTERVAL = seconds(5);

export function watchedBucket(settings: BucketSpec, subject: Subject, deps: ReplicatorDeps): Replicator {
  const [from, to] = [openBucket(settings.source, deps), openBucket(settings.recovery, deps)];
  // One for each direction, so that two-way replication cannot echo it.
  const canary = `${REPLICATOR_FOLDER}/canary-${subject.spec.source.region}`;
  const scan = archiveScanner(to, subject, deps.clock);
  const findGap = gapFinder(from, to, deps.clock);
  const rpo = rpoOf(subject.spec);
  let wasComplete = false;
  const noCanary = `no object has arrived in ${to.location} yet. Check the server's replication rule for this direction`;
  return {
    replicate: async (_, signal) => {
      const arrived = await to.readNumber(canary, signal);
      await from.writeNumber(canary, deps.clock.now(), signal);
      if (arrived === undefined) return { ...initializing(noCanary), again: INTERVAL };
      if (arrived > deps.clock.now()) return stalled(`${canary} has a time in the future`);
      const gap = await findGap(instant(arrived), signal);
      // Unlike Initializing, this keeps the lag that was known before a restart.
      if (gap === undefined)
        return { ...stalled(`comparing the objects of ${to.location} with the source`), again: millis(100) };
      const { count, oldest } = gap;
      wasComplete ||= oldest === undefined;
      const safeAsOf = oldest?.modifiedAt ?? instant(arrived);
      if (oldest !== undefined && (!wasComplete || elapsed(safeAsOf, deps.clock.now()) > rpo))
        return {
          ...stalled(
            `${to.location} lacks ${counted(count, 'object')}, such as ${oldest.key}. Copy existing objects with batch replication, and check that the rule covers all prefixes and KMS`,
          ),
          safeAsOf,
          estimated: true,
          again: INTERVAL,
        };
      const message = `the server replicates to ${to.location}`;
      return {
        state: 'Replicating',
        message,
        safeAsOf,
        estimated: true,
        warning: await scan(signal),
        again: INTERVAL,
      };
    },
    prepareDemotion: async (signal) =>
      (await to.readNumber(canary, signal)) === undefined
        ? failed(noCanary)
        : finished(`${to.location} is a replica`),
    // Replication is unordered, so only the listings show that everything has arrived.
    demote: async ({ isRollback }, signal) => {
      const missing = isRollback ? undefined : await firstMissing(from, to, deps.clock.now(), signal);
      return missing === undefined
        ? finished(`${to.location} is complete`)
        : waiting(`waiting for the server to replicate ${missing}`);
    },
    promote: (_, signal) => promoteBucket(to, subject, signal),
    test: (_, signal) => checkReadable(to, signal),
  };
}

// Finds the objects that a server's replication has missed. A rule skips older objects, and by default those under KMS.

interface Compared {
  readonly object: BucketObject;
  readonly copy: BucketObject | undefined;
}

async function* objectsIn(
  bucket: Bucket,
  signal: () => AbortSignal,
): AsyncGenerator<BucketObject, undefined> {
  let token: string | undefined;
  do {
    const page = await bucket.page(token, signal());
    yield* page.objects;
    token = page.next;
  } while (token !== undefined);
}

/** S3 lists keys in the order of their bytes, so neither listing has to be held in memory. */
async function* withCopies(
  from: Bucket,
  to: Bucket,
  signal: () => AbortSignal,
): AsyncGenerator<Compared, undefined> {
  const copies = objectsIn(to, signal);
  let { value: copy } = await copies.next();
  for await (const object of objectsIn(from, signal)) {
    while (copy !== undefined && Buffer.compare(Buffer.from(copy.key), Buffer.from(object.key)) < 0)
      ({ value: copy } = await copies.next());
    yield { object, copy: copy?.key === object.key ? copy : undefined };
  }
}

/** Under KMS a replica has another ETag, but the time and the version of its original. */
const looksEqual = ({ object, copy }: Compared): boolean =>
  copy !== undefined &&
  copy.size === object.size &&
  (copy.etag === object.etag || copy.modifiedAt === object.modifiedAt);

/** For a planned move. Two writes can have the same time, so the versions of recent objects are compared too. @throws StoreError */
export async function firstMissing(
  from: Bucket,
  to: Bucket,
  now: Instant,
  signal: AbortSignal,
): Promise<string | undefined> {
  for await (const compared of withCopies(from, to, () => signal)) {
    const { key, etag, modifiedAt } = compared.object;
    if (!looksEqual(compared)) return key;
    if (etag === compared.copy?.etag || elapsed(modifiedAt, now) > SCAN_INTERVAL) continue;
    const [own, copied] = await Promise.all([from.versionOf(key, signal), to.versionOf(key, signal)]);
    if (own === undefined || own !== copied) return key;
  }
  return undefined;
}

export interface Gap {
  readonly count: number;
  readonly oldest: BucketObject | undefined;
}

/**
 * Each call continues the comparison for a moment, and returns the result of the last complete one. It covers the
 * objects that were written before a canary that has arrived, and is repeated for those until none is missing.
 * The function throws StoreError.
 */
export function gapFinder(
  from: Bucket,
  to: Bucket,
  clock: Clock,
): (canary: Instant, signal: AbortSignal) => Promise<Gap | undefined> {
  let last: { readonly gap: Gap; readonly upTo: Instant; readonly nextAt: number } | undefined;
  let running:
    | {
        readonly pairs: AsyncGenerator<Compared, undefined>;
        readonly upTo: Instant;
        readonly since: Tick;
        gap: Gap;
      }
    | undefined;
  let current: AbortSignal;
  return async (canary, signal) => {
    const since = clock.tick();
    current = signal;
    if (running === undefined && last !== undefined && since < last.nextAt) return last.gap;
    const upTo = last !== undefined && last.gap.count > 0 ? last.upTo : canary;
    const scan = running ?? {
      pairs: withCopies(from, to, () => current),
      upTo,
      since,
      gap: { count: 0, oldest: undefined },
    };
    // After an error it starts again.
    running = undefined;
    while (between(since, clock.tick()) < SCAN_BUDGET) {
      const { value } = await scan.pairs.next();
      const { count, oldest } = scan.gap;
      if (value === undefined) {
        const pause =
          count === 0 ? SCAN_INTERVAL : Math.min(SCAN_INTERVAL, 10 * between(scan.since, clock.tick()));
        last = { gap: scan.gap, upTo: scan.upTo, nextAt: clock.tick() + pause };
        return scan.gap;
      }
      const { object } = value;
      if (object.modifiedAt <= scan.upTo && !looksEqual(value))
        scan.gap = {
          count: count + 1,
          oldest: oldest !== undefined && oldest.modifiedAt <= object.modifiedAt ? oldest : object,
        };
    }
    running = scan;
    return last?.gap;
  };
}
