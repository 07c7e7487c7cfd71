import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import * as fc from 'fast-check';
import { afterEach, describe, expect, it, onTestFinished, test, vi } from 'vitest';
import { type WebSocket, WebSocketServer } from 'ws';
import { connectionFrom, kubeconfigOf, startServer } from '../../../../test/support/kube/api-server.ts';
import { CERTIFICATE } from '../../../../test/support/kube/certificates.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { seconds } from '../../../domain/base/time.ts';
import { unobservedClient } from '../observers.ts';
import { ExecReader, exec, MAX_OUTPUT_BYTES } from './exec.ts';
import { createConnectionPool } from './system-pool.ts';
import { createTransport } from './transport.ts';

type OnUpgrade = (request: IncomingMessage, socket: Duplex, head: Buffer) => void;

const never = new AbortController().signal;
const cleanups: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
});

async function setUp(
  onUpgrade: OnUpgrade,
  { authority, cluster }: { authority?: string; cluster?: object } = {},
) {
  const requests: IncomingMessage[] = [];
  const server = await startServer(
    (_token, _request, response) => response.end(),
    (request, socket, head) => {
      requests.push(request);
      socket.on('error', () => socket.destroy());
      socket.on('end', () => socket.destroy());
      onUpgrade(request, socket, head);
    },
  );
  const clock = manualClock();
  const connectionWith = (token: string) => {
    const kubeconfig = kubeconfigOf(`https://localhost:${server.port}/prefix`, { token }, authority, cluster);
    return connectionFrom(kubeconfig, clock.now());
  };
  const options = {
    cluster: 'eu-west',
    clock,
    random: () => 0,
    openPool: createConnectionPool,
    observer: unobservedClient,
  };
  const transport = createTransport(connectionWith('first'), options);
  cleanups.push(
    () => server.close(),
    () => transport.close(),
  );
  const request = { container: 'db', command: ['thaw'], timeout: seconds(5) };
  /** Resolves to the result or to the error. */
  const run = (signal = never): Promise<unknown> =>
    exec({ transport, clock }, { namespace: 'shop', name: 'db-0' }, request, signal).catch(
      (error: unknown) => error,
    );
  return { run, clock, transport, server, requests, connectionWith };
}

const accept =
  (onOpen: (webSocket: WebSocket, socket: Duplex) => void): OnUpgrade =>
  (request, socket, head) =>
    new WebSocketServer({ noServer: true }).handleUpgrade(request, socket, head, (webSocket) => {
      webSocket.on('error', () => webSocket.terminate());
      onOpen(webSocket, socket);
    });

const onChannel = (channel: number, text: string): Buffer => Buffer.from([channel, ...Buffer.from(text)]);
const SUCCESS = onChannel(3, '{"status":"Success"}');
const succeed = accept((webSocket) => webSocket.send(SUCCESS));
const hang: OnUpgrade = (_request, socket) => socket.resume();

/** Starts a command that never exits. `opened` resolves once the client has answered a ping. */
async function runForever() {
  let onPong = (): void => undefined;
  const opened = new Promise<void>((resolve) => {
    onPong = resolve;
  });
  const world = await setUp(accept((webSocket) => webSocket.once('pong', onPong).ping()));
  return { ...world, opened };
}

test('a silent command has pings, which end with it', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const { run } = await setUp(
    accept((webSocket) => {
      webSocket.once('ping', () => webSocket.send(SUCCESS));
      webSocket.once('pong', () => vi.advanceTimersByTime(5000)).ping();
    }),
  );
  const others = vi.getTimerCount();

  expect(await run()).toMatchObject({ kind: 'exited', code: 0 });
  await expect.poll(() => vi.getTimerCount()).toBeLessThanOrEqual(others);
});

describe('the handshake', () => {
  test('sends the path, the subprotocol and the only Accept header that container runtimes allow', async () => {
    const { run, requests } = await setUp(succeed);
    expect(await run()).toEqual({ kind: 'exited', code: 0, output: '' });
    expect(requests.map(({ url }) => url)).toEqual([
      '/prefix/api/v1/namespaces/shop/pods/db-0/exec?container=db&stdout=true&stderr=true&command=thaw',
    ]);
    expect(requests[0]?.headers).toMatchObject({
      accept: '*/*',
      'sec-websocket-protocol': 'v4.channel.k8s.io',
    });
  });

  test('uses rotated credentials', async () => {
    const { run, requests, transport, connectionWith } = await setUp(succeed);
    await run();
    transport.renew(connectionWith('second'));
    await run();
    expect(requests.map(({ headers }) => headers.authorization)).toEqual(['Bearer first', 'Bearer second']);
  });

  test.each([
    ['CA', { authority: CERTIFICATE }],
    ['tls-server-name', { cluster: { 'tls-server-name': 'other.test' } }],
  ])("verifies the server against the kubeconfig's %s", async (_, settings) => {
    const { run, requests } = await setUp(succeed, settings);
    expect(await run()).toMatchObject({ code: 'UntrustedCertificate' });
    expect(requests).toEqual([]);
  });

  test("reports the server's message when it is refused", async () => {
    const message = 'User "antipode" cannot get resource "pods/exec"';
    const body = JSON.stringify({ kind: 'Status', reason: 'Forbidden', message });
    const { run } = await setUp((_request, socket) =>
      socket.end(`HTTP/1.1 403 Forbidden\r\ncontent-length: ${body.length}\r\n\r\n${body}`),
    );
    expect(await run()).toMatchObject({
      code: 'Forbidden',
      denial: 'rbac',
      message: `eu-west: cannot exec Pod shop/db-0: ${message}`,
    });
  });

  test('stops reading an oversized refusal', async () => {
    const { run } = await setUp((_request, socket) =>
      socket.write(`HTTP/1.1 502 Bad Gateway\r\ncontent-length: 9999999\r\n\r\n${'x'.repeat(100_000)}`),
    );
    expect(await run()).toMatchObject({ code: 'Unavailable', status: 502 });
  });

  test('fails if the server does not accept the subprotocol', async () => {
    const webSockets = new WebSocketServer({ noServer: true, handleProtocols: () => false });
    const { run } = await setUp((request, socket, head) =>
      webSockets.handleUpgrade(request, socket, head, () => undefined),
    );
    expect(await run()).toMatchObject({
      code: 'Malformed',
      message: 'eu-west: cannot exec Pod shop/db-0: the server does not support v4.channel.k8s.io',
    });
  });

  test('is retryable after a timeout, because the command may not have started', async () => {
    const { run, clock, requests, server } = await setUp(hang);
    const result = run();
    await expect.poll(() => requests).toHaveLength(1);
    await clock.advance(seconds(5));
    expect(await result).toMatchObject({
      code: 'Unreachable',
      message: 'eu-west: cannot exec Pod shop/db-0: no answer within 5s',
    });
    await expect.poll(() => server.connections()).toBe(0);
  });

  test('is cancelled when the client is closed', async () => {
    const { run, transport, requests } = await setUp(hang);
    const result = run();
    await expect.poll(() => requests).toHaveLength(1);
    await transport.close();
    expect(await result).toMatchObject({ code: 'Unreachable' });
    expect(await run()).toMatchObject({ code: 'Unreachable' });
    expect(requests).toHaveLength(1);
  });
});

describe('a running command', () => {
  test('returns output that arrives in fragments, together with the handshake response', async () => {
    const { run } = await setUp((request, socket, head) => {
      socket.cork();
      accept((webSocket) => {
        webSocket.send(onChannel(1, 'tha'), { fin: false });
        webSocket.ping();
        webSocket.send(Buffer.from('wed'));
        webSocket.send(SUCCESS);
      })(request, socket, head);
      socket.uncork();
    });
    expect(await run()).toEqual({ kind: 'exited', code: 0, output: 'thawed' });
  });

  test('times out', async () => {
    const { run, clock, opened } = await runForever();
    const result = run();
    await opened;
    await clock.advance(seconds(5));
    expect(await result).toEqual({ kind: 'timed-out', output: '' });
  });

  test('is disconnected when the caller aborts', async () => {
    const { run, opened, server } = await runForever();
    const caller = new AbortController();
    const result = run(caller.signal);
    await opened;
    caller.abort(new Error('stopped'));
    expect(await result).toBe(caller.signal.reason);
    await expect.poll(() => server.connections()).toBe(0);
  });

  test.each(['close', 'terminate'] as const)(
    'fails if the server calls %s before the exit status',
    async (end) => {
      const { run } = await setUp(accept((webSocket) => webSocket[end]()));
      expect(await run()).toMatchObject({ code: 'Unreachable' });
    },
  );

  test.each([
    ['a masked frame', [0x82, 0x80, 0, 0, 0, 0]],
    ['an extension', [0xc2, 0]],
    ['an unknown opcode', [0x83, 0]],
    ['a continuation without a first fragment', [0x80, 0]],
    ['a message larger than 16 MiB', [0x82, 127, 0, 0, 0, 0, 1, 0, 0, 1]],
  ])('fails on %s', async (_, bytes) => {
    const { run } = await setUp(accept((_webSocket, socket) => socket.write(Buffer.from(bytes))));
    expect(await run()).toMatchObject({ code: 'Malformed' });
  });

  test('fails with a KubeError on random bytes', async () => {
    let bytes = new Uint8Array();
    const { run } = await setUp(accept((_webSocket, socket) => socket.end(bytes)));
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), async (generated) => {
        bytes = Uint8Array.from(generated);
        expect(await run()).toMatchObject({ name: 'KubeError' });
      }),
      { numRuns: 30 },
    );
  });
});

const message = (channel: number, text: string): Buffer =>
  Buffer.concat([Buffer.from([channel]), Buffer.from(text)]);

function readerAfter(...messages: readonly (readonly [number, string])[]): ExecReader {
  const reader = new ExecReader();
  for (const [channel, text] of messages) reader.push(message(channel, text));
  return reader;
}

// As kubelets of Kubernetes 1.35 send them.
const success = '{"metadata":{},"status":"Success"}';
const failed =
  '{"metadata":{},"status":"Failure","message":"command terminated with non-zero exit code: exit status 7","reason":"NonZeroExitCode","details":{"causes":[{"reason":"ExitCode","message":"7"}]}}';
const missing =
  '{"metadata":{},"status":"Failure","message":"error executing command in container: exec: \\"fsfreeze\\": executable file not found in $PATH","reason":"InternalError","details":{"causes":[{"message":"x"}]},"code":500}';

describe('ExecReader', () => {
  it('reports no result before a non-empty status message', () => {
    expect(readerAfter([1, ''], [2, ''], [3, ''], [1, 'working']).end).toBeUndefined();
  });

  it('reports the exit code', () => {
    expect(readerAfter([3, success]).end).toEqual({ kind: 'exited', code: 0 });
    expect(readerAfter([2, 'no space'], [3, failed]).end).toEqual({ kind: 'exited', code: 7 });
  });

  it('reports why the command could not be started', () => {
    expect(readerAfter([3, missing]).end).toEqual({
      kind: 'not-started',
      message: expect.stringContaining('executable file not found'),
    });
    expect(readerAfter([3, 'not json']).end).toMatchObject({ kind: 'not-started' });
  });

  it('returns the tail of stderr, or else of stdout, on one line', () => {
    expect(readerAfter([1, 'out'], [2, 'first\nsecond\u001b[0m\n'], [3, failed]).output).toBe(
      'first second [0m',
    );
    expect(readerAfter([1, 'out'], [2, ''], [3, failed]).output).toBe('out');
    const long = readerAfter([2, 'x'.repeat(3000)], [2, `${'é'.repeat(600)}end`]).output;
    expect(Buffer.byteLength(long)).toBeLessThanOrEqual(MAX_OUTPUT_BYTES);
    expect(long).toMatch(/^é+end$/);
    expect(readerAfter([2, 'authenticate '.repeat(100)]).output).toMatch(/^… authenticate /);
  });
});
