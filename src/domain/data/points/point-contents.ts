/** Reads what an Inspect delivers about a whole recovery point: its PVCs, and the changes since then. Pure. */
import { z } from 'zod';
import { parseJson } from '../../../api/fields.ts';

const pvcEntry = z.object({
  /** The PVC's refKey. */
  claim: z.string(),
  strategy: z.string(),
  /** How the mover has copied it, if it has. */
  copiedAs: z.enum(['Files', 'Blocks']).optional(),
  isDatabase: z.boolean().optional(),
});
export type PvcEntry = z.infer<typeof pvcEntry>;

export const parsePvcList = (text: string): readonly PvcEntry[] => z.array(pvcEntry).parse(parseJson(text));

export interface ObjectChange {
  /** The object's refKey, if the point has the object. */
  readonly key: string | undefined;
  readonly heading: string;
  readonly lines: string;
}

/** In a diff, each object starts a line with `added`, `changed` or `deleted` and its key. Its details are indented. */
export const parseDiff = (text: string): readonly ObjectChange[] =>
  text
    .matchAll(/(\S[^\n]*)\n((?: [^\n]*\n)*)/g)
    .map(([, heading = '', lines = '']) => ({
      key: /^(?:changed|deleted) (.+)$/.exec(heading)?.[1],
      heading,
      lines,
    }))
    .toArray();
