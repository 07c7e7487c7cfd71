/** Starts the console's HTTP server. */
import { createServer } from 'node:http';
import type { ListenAddress, Listener } from '../system/server/listen.ts';
import { bind } from '../system/server/system-listener.ts';
import type { Handler } from './handler.ts';

/** Longer than the one minute that proxies keep idle connections, so that they never reuse one that is closing. */
const IDLE_MILLIS = 75_000;

/**
 * @param handlerFor receives the port before the first request arrives
 * @throws the system error if the port cannot be bound
 */
export async function serveConsole(
  address: ListenAddress,
  handlerFor: (port: number) => Handler,
): Promise<Listener> {
  const server = createServer({ keepAliveTimeout: IDLE_MILLIS });
  const listener = await bind(server, address);
  server.on('request', handlerFor(listener.port));
  return listener;
}
