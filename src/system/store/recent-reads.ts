/**
 * Lets the steps of a capture, and the work that follows it, share one read of a small file. A write of this process
 * is seen at once, and one of anything else only after the age that the reader accepts.
 */
import { between, type Clock, seconds, type Tick } from '../../domain/base/time.ts';
import type { Body, Store } from './store.ts';

/** How old a read may be: in the next step of the same work, in the work after a capture, and of an empty marker. */
const SECONDS = { none: 0, step: 2, followUp: 60, marker: 900 };
export type ReadAge = keyof typeof SECONDS;
/** For all stores together, so that the memory does not grow with the scenarios. */
const LIMIT = { files: 256, bytesOfEach: 64 * 1024 };

type Read = Readonly<{ store: Store; at: Tick; body: Body }>;

/** @returns a function that gives a store its `recall` */
export function recentReads(clock: Pick<Clock, 'tick'>): (store: Store) => Store {
  const files = new Map<string, { readonly read: Read | undefined }>();
  const note = (id: string, read?: Read): void => {
    files.delete(id);
    files.set(id, { read: (read?.body?.byteLength ?? 0) <= LIMIT.bytesOfEach ? read : undefined });
    if (files.size > LIMIT.files) files.delete(files.keys().next().value ?? '');
  };
  return (store) => ({
    ...store,
    put: (key, ...rest) => store.put(key, ...rest).finally(() => note(store.location + key)),
    remove: (key, signal) => store.remove(key, signal).finally(() => note(store.location + key)),
    recall: async (key, maxAge, get) => {
      const [id, at] = [store.location + key, clock.tick()];
      // Without an entry, one that a write adds could be evicted again before this read ends.
      if (!files.has(id)) note(id);
      const known = files.get(id);
      // Another store at the same location may have other credentials.
      if (known?.read?.store === store && between(known.read.at, at) < maxAge) return known.read.body;
      const body = await get();
      // A write may have overtaken this read.
      if (files.get(id) === known) note(id, { store, at, body });
      return body;
    },
  });
}

/** A view whose reads may be that old. Ranges are only for files that never change. */
export function recently(store: Store, age: ReadAge): Store {
  const [{ recall }, maxAge] = [store, seconds(SECONDS[age])];
  if (recall === undefined) return store;
  return {
    ...store,
    get: (key, signal) => recall(key, maxAge, () => store.get(key, signal)),
    getRange: (key, range, signal) =>
      recall(`${key} ${range.offset} ${range.length}`, maxAge, () => store.getRange(key, range, signal)),
  };
}
