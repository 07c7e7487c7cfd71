/** Measures a server's own bucket replication, by writing a canary object and reading it on the other side. */
import type { BucketSpec } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { counted } from '../../../domain/base/first-few.ts';
import { elapsed, instant, millis, parseDuration, seconds } from '../../../domain/base/time.ts';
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
import { archiveScanner, checkReadable, openBucket, promoteBucket } from './bucket.ts';
import { firstMissing, gapFinder } from './comparison.ts';

const INTERVAL = seconds(5);

export function watchedBucket(settings: BucketSpec, subject: Subject, deps: ReplicatorDeps): Replicator {
  const [from, to] = [openBucket(settings.source, deps), openBucket(settings.recovery, deps)];
  // One for each direction, so that two-way replication cannot echo it.
  const canary = `${REPLICATOR_FOLDER}/canary-${subject.spec.source.region}`;
  const scan = archiveScanner(to, subject, deps.clock);
  const findGap = gapFinder(from, to, deps.clock);
  const rpo = parseDuration(subject.spec.objectives.rpo) ?? 0;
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
