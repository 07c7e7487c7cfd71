/** What has been read from a staging volume. Like the fill journal, it is kept in the annotations of its PVC. Pure. */

import { z } from 'zod';
import { definedFields, parseJson } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { type Instant, instant, type Millis, millis, minutes } from '../../base/time.ts';
import { contentSample, copySnapshots, onlySnapshots } from '../../objects/point-format/copy-records.ts';
import type { ResticCopy } from '../../objects/point-format/point.ts';
import { diskFormat } from './disk-format.ts';
import { FILLING_ANNOTATION, HOLDS_ANNOTATION } from './fill-journal.ts';
import { afterSlice, dueSlice, firstRotation, rotation, WHOLE } from './rotation.ts';
import type { MoverResult, RestoreOperation, Slice } from './task.ts';

const ANNOTATION = 'antipode.dev/read-back';

const volumeEvidence = z.object({
  rotation,
  /** When the last Pod was started, and the last one that ended without failing, by the operator's clock. */
  startedAt: z.number().optional(),
  answeredAt: z.number().optional(),
  /** When a Pod last found or made it equal to a snapshot. Adopting a snapshot with the same content reads nothing. */
  seenAt: z.number().optional(),
  /** Absent after an unfinished fill, or one from before 0.6.0, until all content was compared. Files may have zeros. */
  isTrusted: z.literal(true).optional(),
  /** The volume's fingerprint when it was last equal to a snapshot. */
  equal: copySnapshots
    .extend({
      snapshot: z.string(),
      fingerprint: z.string(),
      sameAs: z.string().optional(),
      disk: diskFormat.optional(),
      differsFromSource: z.boolean().optional(),
      /** A recovery point that has the snapshot. */
      point: z.string().optional(),
      summary: z.object({ sample: contentSample, bytes: z.number() }).optional(),
    })
    .optional(),
  /** Of a device: the snapshots that earlier Pods may have begun to write since then, and that of the last Pod. */
  attempted: z.array(z.string()).optional(),
  attempting: z.string().optional(),
});
export type VolumeEvidence = z.infer<typeof volumeEvidence>;

export const evidenceOf = ({ metadata }: KubeObject, now: Instant): VolumeEvidence =>
  volumeEvidence.safeParse(parseJson(metadata.annotations?.[ANNOTATION] ?? '')).data ?? {
    rotation: firstRotation(now),
    isTrusted: true,
  };

/** A mover that was killed may have left a file with the right size and time, which restic had failed to write. */
export function evidenceBeforeFill(staged: KubeObject, now: Instant): VolumeEvidence {
  const evidence = evidenceOf(staged, now);
  const isUnfinished = staged.metadata.annotations?.[FILLING_ANNOTATION] !== undefined;
  return isUnfinished ? { ...evidence, isTrusted: undefined } : evidence;
}

export const evidencePatch = (evidence: VolumeEvidence): Readonly<Record<string, string>> => ({
  [ANNOTATION]: JSON.stringify(evidence),
});

type Content = Pick<ResticCopy, 'snapshot' | 'sameAs'> & { readonly point?: string | undefined };

/** Snapshots with the same result have the same files and metadata. */
export const contentIdOf = ({ snapshot, sameAs }: Content): string => sameAs ?? snapshot;

/** A fill whose result was recorded late knows only the snapshot. */
export const namesOfContent = (copy: Content): string[] => [...new Set([contentIdOf(copy), copy.snapshot])];

/** @returns the patch with which a volume holds `goal` without being written, if it holds another snapshot with that content */
export function sameContentPatch(staged: KubeObject, goal: Content): Record<string, string> | undefined {
  const { [HOLDS_ANNOTATION]: holds, [FILLING_ANNOTATION]: filling } = staged.metadata.annotations ?? {};
  const { equal, ...evidence } = evidenceOf(staged, instant(0));
  const { snapshot, sameAs, point } = goal;
  if (equal === undefined || equal.snapshot !== holds || filling !== undefined) return undefined;
  if (holds === snapshot || contentIdOf(equal) !== contentIdOf(goal)) return undefined;
  const patch = evidencePatch({ ...evidence, equal: { ...equal, snapshot, sameAs, point } });
  return { [HOLDS_ANNOTATION]: snapshot, ...patch };
}

/** A request to compare content: the slice that is due, or without `period` everything. */
export interface Reread {
  /** One Pod that starts after this satisfies the request, even if its image cannot compare content. */
  readonly since: Instant;
  readonly period?: Millis;
  /** At least the fingerprint must have been compared since then. */
  readonly seenSince?: Instant;
  /** The volume is not a block device. */
  readonly hasFiles?: boolean;
}

/** How often the fingerprint of an unchanged volume is compared. The rest of the hour is for its Pod to get a slot. */
export const comparisonIntervalOf = (checkPeriod: Millis): Millis =>
  millis(Math.min(minutes(50), checkPeriod / 3));

const SEEN_LIFETIME = minutes(120);

export const isRecentlySeen = (seenAt: number | undefined, now: Instant): boolean =>
  seenAt !== undefined && Math.abs(now - seenAt) <= SEEN_LIFETIME;

export function isComparisonDue(
  { seenAt = 0, answeredAt = 0 }: VolumeEvidence,
  reread: Reread | undefined,
  now: Instant,
): boolean {
  if (reread?.seenSince === undefined) return false;
  const isSince = (time: number, since: number): boolean => time >= Math.min(since, now) && time <= now;
  return !isSince(seenAt, reread.seenSince) && !isSince(answeredAt, reread.since);
}

export function sliceToReread(
  { rotation: state, answeredAt = 0, isTrusted }: VolumeEvidence,
  reread: Reread | undefined,
  bytes: number,
  now: Instant,
): Slice | undefined {
  if (reread === undefined || (answeredAt >= Math.min(reread.since, now) && answeredAt <= now))
    return undefined;
  if (reread.hasFiles === true && isTrusted === undefined) return WHOLE;
  return reread.period === undefined ? WHOLE : dueSlice(state, bytes, reread.period, reread.since);
}

export function afterRestored(
  before: VolumeEvidence,
  { snapshot, fingerprint, reread, disk, differsFromSource }: Extract<MoverResult, { kind: 'Restored' }>,
  { bytes, sample, ...goal }: Content & z.infer<typeof copySnapshots> & Pick<ResticCopy, 'bytes' | 'sample'>,
  ranFor: Millis = millis(0),
): VolumeEvidence {
  // The Pod may have been started for another snapshot.
  const known = {
    ...(before.equal?.snapshot === snapshot && before.equal),
    ...(disk && { disk }),
    ...(differsFromSource === true && { differsFromSource }),
    ...(goal.snapshot === snapshot && {
      ...definedFields({ ...onlySnapshots(goal), sameAs: goal.sameAs, point: goal.point }),
      ...(sample && { summary: { sample, bytes } }),
    }),
  };
  const { rotation: state, startedAt = 0 } = before;
  return {
    rotation: reread === undefined ? state : afterSlice(state, reread, bytes, instant(startedAt)),
    startedAt,
    answeredAt: startedAt,
    seenAt: startedAt + ranFor,
    ...((before.isTrusted === true || reread?.count === 1) && { isTrusted: true }),
    equal: fingerprint === undefined ? undefined : { ...known, snapshot, fingerprint },
  };
}

/** @returns undefined unless the volume's last task made it equal to `base`, and its overlay is known */
export function heldState(
  { equal, isTrusted }: VolumeEvidence,
  base: string | undefined,
): RestoreOperation['held'] {
  // The summary and the overlay are recorded together.
  if (isTrusted !== true || equal?.summary === undefined || equal.snapshot !== base) return undefined;
  // Its files differ from those of `base` in unknown places.
  if (equal.otherFiles !== undefined) return undefined;
  return { fingerprint: equal.fingerprint, paths: equal.overlay?.paths ?? [] };
}

/** The snapshots from which the blocks of a device are. Empty if that is not known. */
export const heldSnapshots = ({ equal, attempted = [], attempting }: VolumeEvidence): string[] =>
  equal === undefined ? [] : [...new Set([equal.snapshot, ...attempted, attempting ?? equal.snapshot])];

export const withUnknownContent = (evidence: VolumeEvidence): VolumeEvidence => ({
  ...evidence,
  equal: undefined,
  attempted: undefined,
  attempting: undefined,
});

const MAX_ATTEMPTS = 32;

export function withAttempt(evidence: VolumeEvidence, snapshot: string): VolumeEvidence {
  const attempted = heldSnapshots(evidence).slice(1);
  return attempted.length > MAX_ATTEMPTS
    ? withUnknownContent(evidence)
    : { ...evidence, attempted, attempting: snapshot };
}
