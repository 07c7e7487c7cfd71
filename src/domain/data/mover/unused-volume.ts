/** A volume that no Pod has used since its last copy still has that data, so the next point takes the same copy. Pure. */
import { isDeepStrictEqual } from 'node:util';
import type { KubeObject } from '../../../api/object.ts';
import { fromRfc3339, type Instant, type Millis, minutes, seconds, toRfc3339 } from '../../base/time.ts';
import type { PointVolume, SourceVolume } from '../../objects/point-format/point.ts';
import { wasNeverCompared } from './block-copy.ts';
import { isReadWriteMany } from './source-node.ts';

export interface UnusedPeriod {
  readonly from: Instant;
  readonly until: Instant;
}

export interface UnusedVolume {
  readonly claim: KubeObject;
  readonly source: SourceVolume;
  readonly period: UnusedPeriod;
  /** The PVC in the newest recovery point, and that point's name. */
  readonly last: PointVolume;
  readonly point: string;
}

/** A node may write back a Pod's data for this long after the Pod has ended. */
const WRITEBACK = seconds(30);
/** The point is dated at the end of the period. That may be this long ago, which a shorter RPO cannot spare. */
const MAX_LAG = seconds(30);
const MIN_RPO = minutes(2);
/** Finds writes that bypass Pods, and keeps the daily read going. */
const READ_EVERY = minutes(60);

/** @returns undefined if the volume has to be read */
export function reusedCopy(
  { claim, source, period, last, point }: UnusedVolume,
  rpo: Millis,
  now: Instant,
): PointVolume | undefined {
  const { restic, instant = '', copyError } = last;
  const reused = last.reused ?? { point, readAt: instant };
  const readAt = fromRfc3339(reused.readAt);
  const createdAt = fromRfc3339(claim.metadata.creationTimestamp);
  if (restic === undefined || copyError !== undefined || readAt === undefined) return undefined;
  const isSameVolume =
    createdAt !== undefined && createdAt < readAt && isDeepStrictEqual(source, last.volume);
  // Shares and hand-made volumes are often written from outside the cluster.
  const isPrivate = source.provisioned === true && !isReadWriteMany(claim);
  const wasUnused = period.from + WRITEBACK <= readAt && readAt <= period.until;
  const isRecent = rpo >= MIN_RPO && now - period.until <= MAX_LAG && now - readAt < READ_EVERY;
  return isSameVolume && isPrivate && wasUnused && isRecent && !wasNeverCompared(restic.blocks)
    ? { ...last, instant: toRfc3339(period.until), reused, restic: { ...restic, bytesUploaded: 0 } }
    : undefined;
}
