/** Unpacks base64-encoded gzip data from a ConfigMap. It also runs in browsers, so it uses no Node API. */

/** Stops at the limit, so that a small input cannot exhaust memory. */
export async function gunzipBase64(base64: string, limit: number): Promise<string> {
  let length = 0;
  const limited = new TransformStream<Uint8Array, Uint8Array>({
    transform: (part, next) => {
      length += part.length;
      if (length > limit) throw new Error(`it unpacks to more than ${limit} bytes`);
      next.enqueue(part);
    },
  });
  const packed = new Blob([Uint8Array.fromBase64(base64)]).stream();
  return new Response(packed.pipeThrough(new DecompressionStream('gzip')).pipeThrough(limited)).text();
}
