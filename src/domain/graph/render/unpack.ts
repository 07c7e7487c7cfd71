/**
 * Decodes a packed graph record. It is separate from record-codec.ts because it also runs in browsers, so it must
 * not use Node APIs.
 */
import { type GraphRecord, graphRecord } from './record.ts';

/** In bytes. No real graph is this large, so a text that unpacks to more did not come from Antipode. */
const UNPACKED_LIMIT = 256 * 1024 * 1024;

export type Unpacked =
  | { readonly kind: 'record'; readonly record: GraphRecord }
  | { readonly kind: 'unreadable'; readonly message: string };

export async function unpack(text: string, limit = UNPACKED_LIMIT): Promise<Unpacked> {
  try {
    const value: unknown = JSON.parse(await unzipped(bytesOf(text), limit));
    const parsed = graphRecord.safeParse(value);
    if (parsed.success) return { kind: 'record', record: parsed.data };
    const [issue] = parsed.error.issues;
    return { kind: 'unreadable', message: `${issue?.path.join('.') ?? ''}: ${issue?.message ?? 'invalid'}` };
  } catch (error) {
    return {
      kind: 'unreadable',
      message: error instanceof Error ? error.message : 'not a packed graph record',
    };
  }
}

function bytesOf(base64: string): Uint8Array<ArrayBuffer> {
  const text = atob(base64);
  const bytes = new Uint8Array(text.length);
  // This is about 40 times faster than Uint8Array.from with a mapping function.
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}

/** Stops at the limit, so that a small input cannot exhaust memory. */
async function unzipped(packed: Uint8Array<ArrayBuffer>, limit: number): Promise<string> {
  const reader = new Blob([packed]).stream().pipeThrough(new DecompressionStream('gzip')).getReader();
  const decoder = new TextDecoder();
  let text = '';
  let length = 0;
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    length += part.value.length;
    if (length > limit) {
      await reader.cancel();
      throw new Error(`it unpacks to more than ${limit} bytes`);
    }
    text += decoder.decode(part.value, { stream: true });
  }
  return text + decoder.decode();
}
