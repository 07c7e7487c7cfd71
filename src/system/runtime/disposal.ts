/** Adapters for `using` declarations, which release a resource when their block ends. */

export const deferred = (release: () => unknown): Disposable => ({ [Symbol.dispose]: release });

/** @param client a plain object, which is copied */
export const closing = <Client extends { close(): Promise<unknown> }>(
  client: Client,
): Client & AsyncDisposable => ({
  ...client,
  [Symbol.asyncDispose]: async () => void (await client.close()),
});
