import { randomBytes } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { describe, expect, it } from 'vitest';
import { kubeconfigText } from '../../../test/support/cli/clusters.ts';
import { run } from '../../../test/support/cli/program.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { serveConsole } from '../../console-server/serve.ts';
import { createConnectionPool } from '../../system/kube/client/system-pool.ts';
import { createTransport } from '../../system/kube/client/transport.ts';
import { unobservedClient } from '../../system/kube/observers.ts';
import { getLocal } from '../../system/probes/system-network.ts';
import { type ConsoleOptions, runConsole } from './console-command.ts';

function start(options: ConsoleOptions, pages: readonly string[] = ['index.html']) {
  const stop = new AbortController();
  const clock = manualClock();
  const opened: string[] = [];
  const terminal = new EventEmitter();
  const url = once(terminal, 'text').then(([text]) => String(text).trim());
  const outcome = runConsole(options, {
    environment: { HOME: '/home/me' },
    read: async () => kubeconfigText,
    stdout: (text) => void terminal.emit('text', text),
    stderr: () => undefined,
    clock,
    signal: stop.signal,
    outside: { getLocal },
    console: {
      serve: serveConsole,
      openTransport: (connection) =>
        createTransport(connection, {
          cluster: 'objective',
          clock,
          random: () => 0,
          openPool: createConnectionPool,
          observer: unobservedClient,
        }),
      readPage: async (name) =>
        pages.includes(name) ? { contentType: 'text/html', body: Buffer.from('hello') } : undefined,
      randomBytes,
      openBrowser: (address) => opened.push(address),
    },
  });
  return { outcome, url, opened, stop: () => stop.abort() };
}

describe('console', () => {
  it('prints its URL, opens the browser with a one-time URL, and runs until it is stopped', async () => {
    const { url, opened, outcome, stop } = start({ open: true });

    const statuses: number[] = [];
    for (const address of [await url, await url, opened[0] ?? '', opened[0] ?? ''])
      statuses.push((await fetch(address, { redirect: 'manual' })).status);
    stop();

    expect(await url).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/\?token=[\w-]{43}$/);
    expect(statuses).toEqual([303, 303, 303, 403]);
    expect(await outcome).toMatchObject({ kind: 'done' });
  });

  it('opens no browser with --no-open, and reports a port that is in use', async () => {
    const first = start({ open: false });
    const port = Number(new URL(await first.url).port);

    expect(await start({ open: false, port }).outcome).toMatchObject({
      kind: 'problem',
      message: `port ${port} is in use: pass another --port, or none`,
    });
    expect(first.opened).toEqual([]);
    first.stop();
    await first.outcome;
  });

  it('reports that its files are not installed', async () => {
    expect(await start({ open: true }, []).outcome).toMatchObject({
      kind: 'problem',
      message: expect.stringContaining('npm run build'),
    });
  });

  it.each(['x', '-1', '65536', ''])('rejects "%s" as a port', async (port) => {
    expect(await run(['console', `--port=${port}`])).toMatchObject({ code: 2 });
  });
});
