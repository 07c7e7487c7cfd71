/** Starts a local console in front of a fake API server that the test controls, with a client for it. */
import { randomBytes } from 'node:crypto';
import { type IncomingMessage, type OutgoingHttpHeaders, request, type ServerResponse } from 'node:http';
import { createSession, loopbackGuard } from '../../../src/console-server/guard.ts';
import { createHandler } from '../../../src/console-server/handler.ts';
import { serveConsole } from '../../../src/console-server/serve.ts';
import { instant } from '../../../src/domain/base/time.ts';
import { systemClock } from '../../../src/system/clock.ts';
import { createConnectionPool } from '../../../src/system/kube/client/system-pool.ts';
import { createTransport } from '../../../src/system/kube/client/transport.ts';
import { unobservedClient } from '../../../src/system/kube/observers.ts';
import { getLocal } from '../../../src/system/probes/system-network.ts';
import { connectionFrom, kubeconfigOf, startServer } from '../kube/api-server.ts';
import { manualClock } from '../manual-clock.ts';

export interface Asked {
  readonly method?: string;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: string;
}

export interface Answered {
  readonly status: number | undefined;
  readonly headers: IncomingMessage['headers'];
  readonly text: string;
}

/** Sends the path verbatim, whereas `fetch` would normalise it. Resolves when the response headers arrive. */
export function send(port: number, path: string, { method = 'GET', headers, body }: Asked = {}) {
  return new Promise<IncomingMessage>((resolve, reject) => {
    request({ host: '127.0.0.1', port, path, method, headers, agent: false }, resolve)
      .on('error', reject)
      .end(body);
  });
}

export async function textOf(message: IncomingMessage): Promise<string> {
  let text = '';
  for await (const chunk of message) text += String(chunk);
  return text;
}

const pages: Readonly<Record<string, string>> = { 'index.html': '<p>console</p>' };

/** @param answer the handler of the fake API server. @default closes every connection */
export async function startConsole(
  answer: (request: IncomingMessage, response: ServerResponse) => void = ({ socket }) => socket.destroy(),
) {
  const api = await startServer((_, asked, response) => answer(asked, response));
  const clock = manualClock();
  const kubeconfig = kubeconfigOf(`https://127.0.0.1:${api.port}`, { token: 'of-the-user' });
  const transport = createTransport(connectionFrom(kubeconfig, instant(Date.parse('2026-06-01T00:00:00Z'))), {
    cluster: 'objective',
    clock,
    random: () => 0,
    openPool: createConnectionPool,
    observer: unobservedClient,
  });
  const session = createSession(randomBytes);
  const running = await serveConsole({ host: '127.0.0.1', port: 0 }, (taken) =>
    createHandler({
      clock: systemClock,
      getLocal,
      guard: loopbackGuard(taken, session),
      connectionOf: () => transport,
      sessionOf: async () => ({ context: 'main', namespace: 'dr' }),
      readPage: async (name) => {
        const text = pages[name];
        return text === undefined ? undefined : { contentType: 'text/html', body: Buffer.from(text) };
      },
    }),
  );
  const { port } = running;
  const cookie = `antipode-console-${port}=${session.cookie}`;
  const open = (path: string, { headers, ...asked }: Asked = {}): Promise<IncomingMessage> =>
    send(port, path, { ...asked, headers: { cookie, 'x-antipode': 'console', ...headers } });
  return {
    port,
    session,
    clock,
    /** Sends a request with the cookie and header that the pages send. */
    open,
    ask: async (path: string, asked?: Asked): Promise<Answered> => {
      const message = await open(path, asked);
      return { status: message.statusCode, headers: message.headers, text: await textOf(message) };
    },
    end: () => running.close(),
    close: async (): Promise<void> => {
      await running.close();
      await transport.close();
      await api.close();
    },
  };
}
