/** Reads streams from a faulty peer or a wrong file: up to a size limit, and without confusing whose error it is. */

/** @returns at most `maxBytes`, and whether there was more; the rest is left unread. @throws what the stream throws */
export async function readLimited(
  stream: AsyncIterable<Uint8Array>,
  maxBytes: number,
): Promise<{ readonly bytes: Buffer; readonly isTruncated: boolean }> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of stream) {
    chunks.push(chunk);
    length += chunk.length;
    // Leaving the loop closes the stream.
    if (length > maxBytes) break;
  }
  return { bytes: Buffer.concat(chunks, Math.min(length, maxBytes)), isTruncated: length > maxBytes };
}

/** Passes chunks on, and adds their source's error to `errors`, so that it can be told from those of the consumer. */
export async function* notingErrors<T>(
  source: AsyncIterable<T> | Iterable<T>,
  errors: unknown[],
): AsyncGenerator<T> {
  try {
    yield* source;
  } catch (error) {
    errors.push(error);
    throw error;
  }
}
