/**
 * Tracks VolumeSnapshotContents that may still appear after their unbound snapshot was deleted. The snapshot
 * controller works from its cache and creates the content with the class's deletion policy. With Retain, the content
 * and its data would stay forever without our labels. It can be found only by name, which contains the snapshot's uid.
 */
import { between, type Clock, minutes, type Tick } from '../../../domain/base/time.ts';

/** Much longer than a controller keeps acting on a stale cache. */
const TRACKING_PERIOD = minutes(60);

export type LateContents = ReturnType<typeof lateContents>;

export function lateContents(clock: Pick<Clock, 'tick'>) {
  const tracked = new Map<string, Map<string, Tick>>();
  return {
    /** @param content the name that the content would have */
    note: (cluster: string, content: string): void => {
      tracked.getOrInsert(cluster, new Map()).set(content, clock.tick());
    },
    /** Returns the names of the contents that may still appear. */
    of: (cluster: string): readonly string[] => {
      const names = tracked.get(cluster) ?? new Map<string, Tick>();
      for (const [name, since] of names)
        if (between(since, clock.tick()) >= TRACKING_PERIOD) names.delete(name);
      return [...names.keys()];
    },
    /** Stops tracking a content that has appeared and been deleted. */
    forget: (cluster: string, content: string): void => void tracked.get(cluster)?.delete(content),
  };
}
