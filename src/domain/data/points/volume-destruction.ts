/**
 * Detects that the files on a volume were deleted or encrypted between two of its copies. A finding blocks automatic
 * failover, so ordinary work must not match: log rotation keeps the number of files, and compaction writes new files
 * that together are smaller, but not tiny. Pure.
 */
import { counted } from '../../base/first-few.ts';
import { formatBytes } from '../../base/progress.ts';
import type { Instant } from '../../base/time.ts';
import { type ContentSample, SAMPLE_SIZE } from '../../objects/point-format/copy-records.ts';
import type { ResticCopy } from '../../objects/point-format/point.ts';

export interface VolumeContent extends Pick<ResticCopy, 'bytes' | 'excludedPaths'> {
  readonly sample: ContentSample;
  readonly at: Instant;
}

/** A volume with less than this may hold only a lock or a few queued files. */
const MIN = { files: 10, bytes: 2 ** 20 };
/** An application soon writes this many files to a wiped volume, such as a lock, a log and its settings. */
const RECREATED_FILES = 5;
/** Fewer sampled files than this say little about a large volume. */
const MIN_COMPARED = 8;
/** An emptied volume is at least this many times smaller than before. */
export const COLLAPSE_FACTOR = 50;

/**
 * @param copies the volume's earlier copies, newest first
 * @returns the last one from before the destruction began, and what has happened since
 */
export function findDestruction(
  copies: readonly (VolumeContent & { readonly point: string })[],
  now: VolumeContent,
): { readonly point: string; readonly message: string } | undefined {
  const [newest, ...older] = copies.flatMap((copy) => {
    const message = describeDestruction(copy, now);
    return message === undefined ? [] : { ...copy, message };
  });
  if (newest === undefined) return undefined;
  // A copy that was made during the destruction still has far more than is left, but not everything.
  let start = newest;
  for (const copy of older) {
    if (copy.at === start.at) continue;
    if (readableFiles(copy) <= readableFiles(start)) break;
    start = copy;
  }
  const { point, message } = readableFiles(start) > USUAL_VARIATION * readableFiles(newest) ? start : newest;
  return { point, message };
}

export const USUAL_VARIATION = 1.1;

const readableFiles = (content: VolumeContent): number =>
  content.sample.files * (encryptedShare(content) < 0.75 ? 1 - encryptedShare(content) : 0.25);

/** @returns what happened, to follow the PVC's name */
export function describeDestruction(before: VolumeContent, after: VolumeContent): string | undefined {
  if (after.excludedPaths?.some((path) => !before.excludedPaths?.includes(path))) return undefined;
  const size = ({ sample, bytes }: VolumeContent): string =>
    `${counted(sample.files, 'file')} (${formatBytes(bytes)})`;
  if (hasCollapsed(before, after)) return `shrank from ${size(before)} to ${size(after)}`;
  return wasEncrypted(before, after)
    ? 'had nearly all its files rewritten, and they look encrypted'
    : undefined;
}

const hasCollapsed = (before: VolumeContent, after: VolumeContent): boolean =>
  after.bytes < before.bytes / COLLAPSE_FACTOR &&
  (before.sample.files >= MIN.files
    ? after.sample.files <= Math.max(RECREATED_FILES, before.sample.files / 10)
    : after.sample.files === 0 && before.bytes >= MIN.bytes);

const encryptedShare = ({ sample }: VolumeContent): number =>
  sample.encrypted / Math.max(1, sample.hashes.length);

function wasEncrypted(before: VolumeContent, after: VolumeContent): boolean {
  const hasShrunk =
    USUAL_VARIATION * after.bytes < before.bytes ||
    USUAL_VARIATION * after.sample.files < before.sample.files;
  if (hasShrunk || encryptedShare(after) < 0.75 || !areNearlyAllGone(before.sample, after.sample))
    return false;
  // Files that always look encrypted count only if they usually last much longer.
  const usualAge = before.at - before.sample.modifiedAt;
  return (
    encryptedShare(before) <= 0.25 ||
    (before.sample.files >= MIN.files && usualAge > 2 * (after.at - before.at) && !isRounded(before, after))
  );
}

/** Snapshots that are tar archives keep only whole seconds, so the same old files have other hashes there. */
const isRounded = (before: VolumeContent, { sample }: VolumeContent): boolean =>
  sample.modifiedAt < before.at &&
  (before.sample.modifiedAt % 1000 === 0) !== (sample.modifiedAt % 1000 === 0);

function areNearlyAllGone(before: ContentSample, after: ContentSample): boolean {
  // A full sample shows nothing about files with higher hashes.
  const highest = after.hashes[SAMPLE_SIZE - 1] ?? Infinity;
  const compared = before.hashes.filter((hash) => hash <= highest);
  const kept = compared.filter((hash) => after.hashes.includes(hash));
  return compared.length >= Math.min(MIN_COMPARED, before.hashes.length) && kept.length < compared.length / 5;
}
