/** A mutex per name: tasks with the same name run in sequence, and tasks with different names run concurrently. */

export type Exclusively = <T>(name: string, task: () => Promise<T>) => Promise<T>;

export function exclusively(): Exclusively {
  const tails = new Map<string, Promise<void>>();
  return async (name, task) => {
    const before = tails.get(name) ?? Promise.resolve();
    const result = before.then(task);
    const settled = result.then(ignore, ignore);
    tails.set(name, settled);
    try {
      return await result;
    } finally {
      if (tails.get(name) === settled) tails.delete(name);
    }
  };
}

/** A task's error goes to its own caller, and must not reach the tasks queued behind it. */
const ignore = (): void => undefined;
