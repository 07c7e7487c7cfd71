/** A repository in memory, behind restic's REST protocol, so that a test can act between two of restic's requests. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

/** @returns `missing` to answer that the file does not exist */
export type BeforeRequest = (method: string, path: string) => Promise<'missing' | undefined>;

/** @param files by path, such as `/config` or `/data/ID` */
export async function serveRepository(files: Map<string, Buffer>, before?: BeforeRequest) {
  const answer = async (request: IncomingMessage, response: ServerResponse) => {
    const { method = '', url = '', headers } = request;
    const { pathname: path } = new URL(url, 'http://localhost');
    // A client that was killed during an upload stores nothing.
    const body = await buffer(request).catch(() => undefined);
    const isMissing = (await before?.(method, path)) === 'missing';
    if (body === undefined) return response.destroy();
    if (method === 'POST' && path !== '/') files.set(path, body);
    if (method === 'DELETE') files.delete(path);
    if (method === 'POST' || method === 'DELETE') return response.end();
    if (path.endsWith('/')) {
      const listed = [...files].filter(([name]) => name.startsWith(path));
      response.setHeader('Content-Type', 'application/vnd.x.restic.rest.v2');
      return response.end(
        JSON.stringify(listed.map(([name, { length }]) => ({ name: name.slice(path.length), size: length }))),
      );
    }
    const file = files.get(path);
    if (file === undefined || isMissing) return response.writeHead(404).end();
    const [first = '0', last = ''] = /(\d+)-(\d*)/.exec(headers.range ?? '')?.slice(1) ?? [];
    const part = file.subarray(Number(first), last === '' ? undefined : Number(last) + 1);
    return response.writeHead(headers.range ? 206 : 200, { 'Content-Length': part.length }).end(part);
  };
  const server = createServer((request, response) => void answer(request, response));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `rest:http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
}
