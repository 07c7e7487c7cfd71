/** Serialises work per ID, because a caller that times out retries while its first request is still running. */

export type KeyedMutex = <T>(id: string, work: () => Promise<T>) => Promise<T>;

export function createKeyedMutex(): KeyedMutex {
  const last = new Map<string, Promise<unknown>>();
  return async (id, work) => {
    const previous = last.get(id);
    // A failure of the previous call is reported to its own caller.
    const mine = previous === undefined ? work() : previous.then(work, work);
    last.set(id, mine);
    try {
      return await mine;
    } finally {
      if (last.get(id) === mine) last.delete(id);
    }
  };
}
