/** Parses a folder as restic stores it. Unlike the output of `restic ls`, that has exact names and link targets. */
import { z } from 'zod';
import { parseJson } from '../../api/fields.ts';
import { fileEntry } from '../../domain/data/mover/file-list.ts';
import { InspectError } from './error.ts';
import { unquotedName } from './file-names.ts';

const treeNode = fileEntry
  .pick({ type: true, size: true, mtime: true })
  .extend({ name: z.string(), linktarget: z.string().default(''), linktarget_raw: z.string().optional() })
  .transform(({ name, linktarget, linktarget_raw: raw, ...rest }) => ({
    ...rest,
    name: unquotedName(name),
    target: raw === undefined ? Buffer.from(linktarget) : Buffer.from(raw, 'base64'),
  }));
export type TreeNode = z.infer<typeof treeNode>;

/** In `{"nodes":[{`. */
const NODE_DEPTH = 3;

/**
 * A folder is one JSON value of any size, so only one entry is held at a time, without its list of blobs.
 * @throws InspectError
 */
export async function* parseTree(json: AsyncIterable<Uint8Array>): AsyncIterable<TreeNode> {
  const decoder = new TextDecoder();
  let [depth, node, unfinished] = [0, '', ''];
  for await (const chunk of json) {
    const text = unfinished + decoder.decode(chunk, { stream: true });
    unfinished = '';
    for (const { 0: token, index } of text.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[^"[\]{}]+|./gs)) {
      if (token === '"') {
        unfinished = text.slice(index);
        break;
      }
      const before = depth;
      if (token === '{' || token === '[') depth += 1;
      if (token === '}' || token === ']') depth -= 1;
      if (before === NODE_DEPTH || depth === NODE_DEPTH) node += token;
      if (before !== NODE_DEPTH || depth >= NODE_DEPTH) continue;
      const { data } = treeNode.safeParse(parseJson(node));
      if (data === undefined)
        throw new InspectError('restic listed an entry in an unknown format: restore the PVC with --copy-to');
      node = '';
      yield data;
    }
  }
}
