/** Applies the write guard to stores, buckets, notifications and webhooks. Kubernetes clients take it as `beforeWrite`. */
import type { Store } from '../system/store/store.ts';
import type { WriteGuard } from '../system/write-guard.ts';
import type { Outside } from './outside.ts';

export const guardedOutside = (outside: Outside, guard: WriteGuard): Outside => ({
  ...outside,
  openStore: (place, secrets) => guardedStore(outside.openStore(place, secrets), guard),
  openBucket: (location, secrets) => {
    const bucket = outside.openBucket(location, secrets);
    return { ...bucket, writeNumber: guarded(bucket.writeNumber.bind(bucket), guard) };
  },
  network: {
    ...outside.network,
    request: async (request, signal, read) => {
      if (request.method !== 'GET') guard.check();
      return outside.network.request(request, signal, read);
    },
  },
});

const guarded =
  <Args extends unknown[], Result>(write: (...args: Args) => Promise<Result>, guard: WriteGuard) =>
  async (...args: Args): Promise<Result> => {
    guard.check();
    return write(...args);
  };

function guardedStore(store: Store, guard: WriteGuard): Store {
  const { versions, issue } = store;
  const putStream = guarded(store.putStream.bind(store), guard);
  return {
    ...store,
    put: guarded(store.put.bind(store), guard),
    putStream: (key, chunks, ...rest) => putStream(key, checkedAtEnd(chunks, guard), ...rest),
    create: guarded(store.create.bind(store), guard),
    copy: guarded(store.copy.bind(store), guard),
    remove: guarded(store.remove.bind(store), guard),
    ...(issue && { issue: guarded(issue, guard) }),
    ...(versions && {
      versions: {
        ...versions,
        restore: guarded(versions.restore.bind(versions), guard),
        lock: guarded(versions.lock.bind(versions), guard),
      },
    }),
  };
}

/** An upload can take minutes, and the object appears only when its stream ends. */
async function* checkedAtEnd(
  chunks: AsyncIterable<Uint8Array>,
  guard: WriteGuard,
): AsyncIterable<Uint8Array> {
  yield* chunks;
  guard.check();
}
