/** Opens a recovery point and measures the download of its archive, which is nearly all of its size. */
import { between, type Clock } from '../../domain/time.ts';
import type { Store } from '../../store/store.ts';
import type { ArchiveRead, OpenPoint } from '../engine.ts';
import { archiveKey } from './layout.ts';
import { openPoint } from './points.ts';

/** Times only the download, not unpacking or checking. @throws PointDamagedError, StoreError */
export async function openTimed(
  store: Store,
  name: string,
  clock: Pick<Clock, 'now' | 'tick'>,
  signal: AbortSignal,
): Promise<OpenPoint> {
  let read: ArchiveRead | undefined;
  const get: Store['get'] = async (key, until) => {
    const begunAt = clock.tick();
    const body = await store.get(key, until);
    if (key === archiveKey(name) && body !== undefined) {
      const took = between(begunAt, clock.tick());
      read = { from: store.location, bytes: body.byteLength, took, at: clock.now() };
    }
    return body;
  };
  const point = await openPoint({ ...store, get }, name, signal);
  return { ...point, read };
}
