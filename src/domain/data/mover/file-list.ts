/** The listing of a folder in a recovery point: one JSON object per line. Pure. */
import { z } from 'zod';
import { parseJson } from '../../../api/fields.ts';

export const fileEntry = z.object({
  path: z.string(),
  type: z.string(),
  size: z.number().default(0),
  mtime: z.string(),
  /** Of a symbolic link. */
  target: z.string().optional(),
});
export type FileEntry = z.infer<typeof fileEntry>;

export const parseFileList = (text: string): readonly FileEntry[] =>
  text.split('\n').flatMap((line) => fileEntry.safeParse(parseJson(line)).data ?? []);
