/** Measures a server's own bucket replication, by writing a canary object and reading it on the other side. */
import type { BucketSpec } from '../../api/v1alpha1/dr-scenario-replicators.ts';
import { REPLICATOR_FOLDER } from '../../domain/mover/task.ts';
import { instant, seconds } from '../../domain/time.ts';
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
  type Bucket,
  type BucketObject,
  checkReadable,
  openBucket,
  promoteBucket,
} from './bucket.ts';

const INTERVAL = seconds(5);

export function watchedBucket(settings: BucketSpec, subject: Subject, deps: ReplicatorDeps): Replicator {
  const [from, to] = [openBucket(settings.source, deps), openBucket(settings.recovery, deps)];
  // One for each direction, so that two-way replication cannot echo it.
  const canary = `${REPLICATOR_FOLDER}/canary-${subject.spec.source.region}`;
  const scan = archiveScanner(to, subject, deps.clock);
  const noCanary = `no object has arrived in ${to.location} yet. Check the server's replication rule for this direction`;
  return {
    replicate: async (_, signal) => {
      const arrived = await to.readNumber(canary, signal);
      await from.writeNumber(canary, deps.clock.now(), signal);
      if (arrived === undefined) return { ...initializing(noCanary), again: INTERVAL };
      if (arrived > deps.clock.now()) return stalled(`${canary} has a time in the future`);
      const message = `the server replicates to ${to.location}`;
      return {
        state: 'Replicating',
        message,
        safeAsOf: instant(arrived),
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
      const missing = isRollback ? undefined : await firstMissing(from, to, signal);
      return missing === undefined
        ? finished(`${to.location} is complete`)
        : waiting(`waiting for the server to replicate ${missing}`);
    },
    promote: (_, signal) => promoteBucket(to, subject, signal),
    test: (_, signal) => checkReadable(to, signal),
  };
}

async function* objectsIn(bucket: Bucket, signal: AbortSignal): AsyncGenerator<BucketObject, undefined> {
  let token: string | undefined;
  do {
    const page = await bucket.page(token, signal);
    yield* page.objects;
    token = page.next;
  } while (token !== undefined);
}

/** S3 lists keys in the order of their bytes, so neither listing has to be held in memory. @throws StoreError */
async function firstMissing(from: Bucket, to: Bucket, signal: AbortSignal): Promise<string | undefined> {
  const copies = objectsIn(to, signal);
  for await (const { key, size, etag } of objectsIn(from, signal)) {
    let { value: copy } = await copies.next();
    while (copy !== undefined && Buffer.compare(Buffer.from(copy.key), Buffer.from(key)) < 0)
      ({ value: copy } = await copies.next());
    if (copy?.key !== key || copy.size !== size || copy.etag !== etag) return key;
  }
  return undefined;
}
