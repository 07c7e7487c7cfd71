/** Listens for plain HTTP on a real port. */

import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { minutes } from '../../domain/base/time.ts';
import type { Listen, ListenAddress, Listener } from './listen.ts';

/** A client that stops reading would otherwise block every other download. */
const IDLE_TIMEOUT = minutes(2);

export const listenHttp: Listen = async (address, handle) => {
  const server = createServer(({ url = '/' }, response) =>
    handle(url, (status, contentType) => {
      response.writeHead(status, { 'content-type': contentType }).flushHeaders();
      return response;
    }),
  );
  server.setTimeout(IDLE_TIMEOUT);
  return bind(server, address);
};

/** @throws the system error if the address cannot be bound */
export async function bind(server: Server, { host, port }: ListenAddress): Promise<Listener> {
  await once(server.listen(host === undefined ? { port } : { host, port }), 'listening');
  const bound = server.address();
  if (bound === null || typeof bound === 'string') throw new Error('the server has no TCP port');
  return {
    host: bound.address,
    port: bound.port,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}
