/**
 * The annotation that marks an object in the recovery region as a standby. It lists the fields that were changed to
 * make the object inert, with their original values, so that any reader can undo the changes. An object that
 * Antipode owns and that lacks the annotation is in use.
 */

import { z } from 'zod';
import { parseJson } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { ownMark } from '../../../api/ownership.ts';

/** JSON: `{"changes":[{"field":"/spec/replicas","was":3}]}`. */
export const STANDBY_ANNOTATION = 'antipode.dev/standby';

const change = z.object({
  /** JSON pointer (RFC 6901). */
  field: z.string(),
  /** The original value; absent if the field was unset. */
  was: z.unknown().optional(),
});
export type Change = z.infer<typeof change>;

const mark = z.object({ changes: z.array(change) });

export const isStandby = (object: KubeObject): boolean =>
  ownMark(object, 'annotations', STANDBY_ANNOTATION) !== undefined;

export const standbyAnnotation = (changes: readonly Change[]) => ({
  [STANDBY_ANNOTATION]: JSON.stringify({ changes }),
});

/** The changes that the annotation lists; empty if it is missing or malformed. */
export const changesOf = ({ metadata }: KubeObject): readonly Change[] =>
  mark.safeParse(parseJson(metadata.annotations?.[STANDBY_ANNOTATION] ?? '')).data?.changes ?? [];
