import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, request, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { routeOf, serveEgress } from './egress.ts';

test.each([
  ['127.0.0.1:10250', { kind: 'machine', host: '127.0.0.1', port: 10_250 }],
  ['127.1.0.7:443', { kind: 'machine', host: '127.1.0.7', port: 443 }],
  ['localhost:8443', { kind: 'machine', host: 'localhost', port: 8443 }],
  ['[::1]:443', { kind: 'machine', host: '::1', port: 443 }],
  ['10.132.0.5:80', { kind: 'pod', host: '10.132.0.5', port: 80 }],
  ['[fd00::5]:80', { kind: 'pod', host: 'fd00::5', port: 80 }],
])('routes %s', (address, route) => {
  expect(routeOf(address)).toEqual(route);
});

test.each(['example.com:443', '127.example.com:443', 'localhost.example.com:80', '127.0.0.1', ''])(
  'has no route to "%s"',
  (address) => {
    expect(routeOf(address)).toBeUndefined();
  },
);

describe('a connection', () => {
  const scratch = mkdtempSync(join(tmpdir(), 'egress-'));
  const socketPath = join(scratch, 'egress');
  let server: Server;
  let port: number;
  let annotations: Record<string, string> = {};
  beforeAll(async () => {
    server = createServer((_request, response) => response.end('hello'));
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    ({ port } = server.address() as AddressInfo);
    const pods = () => ({ metadata: { resourceVersion: '1' }, items: [{ metadata: { annotations } }] });
    await serveEgress(socketPath, { ok: async () => JSON.stringify(pods()) });
  });
  afterAll(() => {
    server.close();
    rmSync(scratch, { recursive: true });
  });

  /** Returns the response body from the address, or the proxy's error status. */
  function getThroughProxy(address: string): Promise<string> {
    return new Promise((resolve, reject) => {
      const connectRequest = request({ socketPath, method: 'CONNECT', path: address });
      connectRequest.once('error', reject);
      connectRequest.once('connect', (response, socket) => {
        if (response.statusCode !== 200) {
          resolve(`${response.statusCode} ${response.statusMessage}`);
          return;
        }
        let received = '';
        socket.on('data', (chunk) => (received += String(chunk)));
        socket.once('end', () => resolve(received.split('\r\n').at(-1) ?? ''));
        socket.write('GET / HTTP/1.1\r\nhost: web\r\nconnection: close\r\n\r\n');
      });
      connectRequest.end();
    });
  }

  test('reaches this machine by address and by name', async () => {
    expect(await getThroughProxy(`127.0.0.1:${port}`)).toBe('hello');
    expect(await getThroughProxy(`localhost:${port}`)).toBe('hello');
  });

  test('reaches a Pod at the port that it names, and no other Pod', async () => {
    annotations = { 'lab.antipode.dev/answered-by': String(port) };
    expect(await getThroughProxy('10.132.0.5:80')).toBe('hello');

    annotations = {};
    expect(await getThroughProxy('10.132.0.5:80')).toBe('502 connect: connection refused');

    annotations = { 'lab.antipode.dev/answered-by': 'web' };
    expect(await getThroughProxy('10.132.0.5:80')).toMatch(/^502 .*port/i);
  });
});
