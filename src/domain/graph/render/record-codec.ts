/**
 * Encodes a graph record for a ConfigMap with gzip and base64. It is separate from record.ts, which also runs in
 * browsers, because compression runs on the thread pool.
 */
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { type GraphRecord, shrinkingRecords } from './record.ts';

/**
 * In characters. A ConfigMap holds at most 1 MiB of data and an etcd object 1.5 MiB. The rest is left for
 * metadata.
 */
export const PACKED_LIMIT = 900 * 1024;

export type Packed =
  | { readonly kind: 'packed'; readonly text: string; readonly record: GraphRecord }
  | { readonly kind: 'too-large' };

/** Packs as much of the record as fits into `limit` characters. */
export async function pack(record: GraphRecord, limit = PACKED_LIMIT): Promise<Packed> {
  for (const smaller of shrinkingRecords(record)) {
    const text = (await promisify(gzip)(JSON.stringify(smaller))).toString('base64');
    if (text.length <= limit) return { kind: 'packed', text, record: smaller };
  }
  return { kind: 'too-large' };
}
