import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { startServer } from '../../../test/support/kube/api-server.ts';
import { SERVER_CERTIFICATE } from '../../../test/support/kube/certificates.ts';
import { startProxy } from '../../../test/support/kube/proxy.ts';
import { seconds } from '../../domain/base/time.ts';
import { systemClock } from '../clock.ts';
import { proberFor } from './prober.ts';
import { systemNetwork } from './system-network.ts';

async function anEndpoint(): Promise<URL> {
  const server = await startServer((_token, _request, response) => response.end());
  onTestFinished(() => server.close());
  return new URL(`https://localhost:${server.port}/`);
}

async function probeThrough(proxy: string, timeout = seconds(30)) {
  const target = { kind: 'http', url: await anEndpoint(), expectedStatus: [200] } as const;
  return proberFor(
    systemClock,
    systemNetwork(systemClock, () => proxy),
  )(target, timeout, new AbortController().signal);
}

test.each([
  [200, 'tls'],
  [403, 'proxy'],
  [407, 'proxy'],
  [502, 'unreachable'],
  [503, 'unreachable'],
])('a proxy that answers %d for an untrusted endpoint gives the reason %s', async (status, reason) => {
  const proxy = await startProxy(status);

  expect(await probeThrough(proxy.url)).toMatchObject({ kind: 'failed', reason });
  expect(proxy.targets).toHaveLength(1);
});

test('a proxy that is down makes the probe inconclusive', async () => {
  const proxy = await startProxy();
  await proxy.close();

  expect(await probeThrough(proxy.url)).toMatchObject({ kind: 'failed', reason: 'proxy' });
});

test('a proxy that is still connecting at the timeout counts against the endpoint', async () => {
  const proxy = await startProxy('silent');

  expect(await probeThrough(proxy.url, seconds(1))).toMatchObject({ kind: 'failed', reason: 'unreachable' });
});

test('a probe passes through a proxy with the CA in NODE_EXTRA_CA_CERTS', { timeout: 60_000 }, async () => {
  const [url, proxy] = [await anEndpoint(), await startProxy()];
  const directory = await mkdtemp(join(tmpdir(), 'antipode-ca-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  await writeFile(join(directory, 'ca.crt'), SERVER_CERTIFICATE);
  // Node reads the variable only when it starts.
  const script = `
    import { systemClock } from '../clock.ts';
    import { proberFor } from './prober.ts';
    import { systemNetwork } from './system-network.ts';
    const target = { kind: 'http', url: new URL('${url.href}'), expectedStatus: [200] };
    const outcome = await proberFor(systemClock, systemNetwork(systemClock, () => '${proxy.url}'))(target, 30000, new AbortController().signal);
    process.stdout.write(outcome.kind);`;

  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', script], {
    cwd: import.meta.dirname,
    env: { NODE_EXTRA_CA_CERTS: join(directory, 'ca.crt') },
  });

  expect([stdout, proxy.targets]).toEqual(['passed', [url.host]]);
});
