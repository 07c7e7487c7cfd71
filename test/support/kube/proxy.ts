/** Local proxies that tunnel to loopback ports only, and record the addresses that clients request. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect, createServer as createTcpServer, type Server, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { onTestFinished } from 'vitest';
import { numberAt } from '../../../src/api/fields.ts';

export interface TestProxy {
  readonly url: string;
  /** `host:port` of each requested tunnel. */
  readonly targets: readonly string[];
  /** The Proxy-Authorization header of each CONNECT request. */
  readonly authorizations: readonly (string | undefined)[];
  close(): Promise<void>;
}

/** @param answer the status for every CONNECT request; `silent` never responds. It is closed when the test ends */
export async function startProxy(answer: number | 'silent' = 200): Promise<TestProxy> {
  const targets: string[] = [];
  const authorizations: (string | undefined)[] = [];
  const server = createServer().on('connect', ({ url = '', headers }, client) => {
    targets.push(url);
    authorizations.push(headers['proxy-authorization']);
    if (answer === 'silent') return;
    if (answer === 200) forward(client, Number(url.split(':').at(-1)), 'HTTP/1.1 200 OK\r\n\r\n');
    else client.end(`HTTP/1.1 ${answer} No\r\n\r\n`);
  });
  return { ...(await listen(server, 'http')), targets, authorizations };
}

/** A SOCKS5 proxy without authentication, for targets that are given by name. */
export async function startSocksProxy(): Promise<TestProxy> {
  const targets: string[] = [];
  const server = createTcpServer((client) =>
    client.once('data', () => {
      client.write(Buffer.from([5, 0]));
      client.once('data', (request: Buffer) => {
        const port = request.readUInt16BE(request.length - 2);
        targets.push(`${request.subarray(5, -2).toString()}:${port}`);
        forward(client, port, Buffer.from([5, 0, 0, 1, 127, 0, 0, 1, 0, 0]));
      });
    }),
  );
  return { ...(await listen(server, 'socks5')), targets, authorizations: [] };
}

function forward(client: Duplex, port: number, greeting: string | Buffer): void {
  const target = connect(port, '127.0.0.1', () => {
    client.write(greeting);
    client.pipe(target).pipe(client);
  });
  target.on('error', () => client.destroy());
  client.on('close', () => target.destroy());
}

async function listen(server: Server, scheme: string): Promise<Pick<TestProxy, 'url' | 'close'>> {
  const sockets: Socket[] = [];
  server.on('connection', (socket) => sockets.push(socket.on('error', () => socket.destroy())));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const close = (): Promise<void> => {
    for (const socket of sockets) socket.destroy();
    return new Promise((resolve) => server.close(() => resolve()));
  };
  onTestFinished(close);
  return { url: `${scheme}://127.0.0.1:${numberAt(server.address(), 'port')}`, close };
}
