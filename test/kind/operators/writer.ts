import { setTimeout } from 'node:timers/promises';
import type { Records } from './applications.ts';

/** Writes to every region, as clients in both would, until `stop`. */
export function writeTo(regions: readonly Records[], pauseMillis = 250) {
  const acknowledged: number[] = [];
  const stopped = new AbortController();
  let last = 0;
  const loops = regions.map(async (records) => {
    while (!stopped.signal.aborted) {
      last = Math.max(Date.now(), last + 1);
      const record = last;
      const [result] = await Promise.allSettled([records.write(record)]);
      if (result.status === 'fulfilled') acknowledged.push(record);
      await setTimeout(result.status === 'fulfilled' ? pauseMillis : 4 * pauseMillis);
    }
  });
  return {
    acknowledged,
    async stop(): Promise<void> {
      stopped.abort();
      await Promise.all(loops);
    },
  };
}
