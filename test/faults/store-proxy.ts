/** Sits between the lab's S3 server and its clients, and simulates a store that is full or unreachable. */
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { freePort } from '../../hack/harness/ports.ts';

export interface StoreProxy {
  readonly endpoint: string;
  /** While the store is full, uploads are rejected. Reads and deletions still work. */
  readonly faults: Set<'store full' | 'store gone'>;
  nextRequest(): Promise<unknown>;
  close(): void;
}

const QUOTA_EXCEEDED = '<Error><Code>QuotaExceeded</Code><Message>The bucket is full.</Message></Error>';

export async function startStoreProxy(upstream: string): Promise<StoreProxy> {
  const faults: StoreProxy['faults'] = new Set();
  const server = createServer((incoming, response) => {
    const { method, headers, url = '/' } = incoming;
    if (faults.has('store gone')) {
      incoming.socket.destroy();
    } else if (faults.has('store full') && method === 'PUT') {
      incoming.resume().once('end', () => {
        response.writeHead(403, { 'content-type': 'application/xml' }).end(QUOTA_EXCEEDED);
      });
    } else {
      // The Host header is passed on unchanged, because it is signed.
      const outgoing = request(upstream, { method, headers, path: url }, (answer) => {
        response.writeHead(answer.statusCode ?? 502, answer.headers);
        answer.pipe(response);
      });
      outgoing.on('error', (error) => response.destroy(error));
      incoming.on('error', (error) => outgoing.destroy(error));
      incoming.pipe(outgoing);
    }
  });
  const port = await freePort();
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return {
    endpoint: `http://127.0.0.1:${port}`,
    faults,
    nextRequest: () => once(server, 'request'),
    close: () => server.close().closeAllConnections(),
  };
}
