/** Starts the console's HTTP server. */
import { createServer } from 'node:http';
import type { Handler } from './handler.ts';

/** Longer than the one minute that proxies keep idle connections, so that they never reuse one that is closing. */
const IDLE_MILLIS = 75_000;

export interface ConsoleAddress {
  /** Undefined listens on all addresses. */
  readonly host: string | undefined;
  /** 0 chooses a free port. */
  readonly port: number;
}

export interface RunningConsole {
  readonly port: number;
  /** Closes the server and all open connections, including watches. */
  close(): Promise<void>;
}

/**
 * @param handlerFor receives the port before the first request arrives
 * @throws the system error if the port cannot be bound
 */
export async function serveConsole(
  { host, port }: ConsoleAddress,
  handlerFor: (port: number) => Handler,
): Promise<RunningConsole> {
  const server = createServer({ keepAliveTimeout: IDLE_MILLIS });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host, port }, resolve);
  });
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('the server has no TCP port');
  server.on('request', handlerFor(address.port));
  return {
    port: address.port,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}
