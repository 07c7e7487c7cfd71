/** A small summary of a volume's files, with which two of its copies can be compared without reading them. */
import { z } from 'zod';

export const SAMPLE_SIZE = 32;

export const contentSample = z.object({
  /** The number of all regular files. */
  files: z.int(),
  /** The lowest hashes of a file's name, size and modification time, ascending. Every copy thus samples the same files. */
  hashes: z.array(z.int()).max(SAMPLE_SIZE),
  /** How many of those files look encrypted. */
  encrypted: z.int(),
  /** Their median modification time, in milliseconds since 1970. */
  modifiedAt: z.number(),
});
export type ContentSample = z.infer<typeof contentSample>;
