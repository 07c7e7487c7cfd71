/** Reads a stream up to a size limit, so that a faulty peer or a wrong file cannot exhaust memory. */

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
