import { execFile } from 'node:child_process';
import { mkdtempDisposableSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { discoveryOf, kubeconfigOf, startServer } from '../test/support/kube/api-server.ts';
import { releasedBucket } from '../test/support/released.ts';
import { bundleCli, bundleConsole } from './bundle.ts';

const MAX_GZIPPED_BYTES = 200_000;

it('keeps the first page load small enough for a mobile connection', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'antipode-console-'));
  await bundleConsole(folder);
  const sizes = ['index.html', 'console.css', 'console.js'].map(
    (name) => gzipSync(readFileSync(join(folder, name))).length,
  );
  rmSync(folder, { recursive: true });

  expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(MAX_GZIPPED_BYTES);
});

it('gives the CLI its libraries on demand, and its help needs none', { timeout: 120_000 }, async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'antipode-cli-'));
  const inFolder = (name: string): string => join(folder.path, name);
  await bundleCli(folder.path);
  const env = { KUBECONFIG: inFolder('kubeconfig') };
  const run = async (...args: string[]): Promise<string> =>
    (await promisify(execFile)(process.execPath, [inFolder('main.js'), ...args], { env })).stdout;

  const server = await startServer((_token, request, response) => {
    if (request.url?.includes('/leases/')) response.statusCode = 404;
    const list = { apiVersion: 'v1', kind: 'List', metadata: { resourceVersion: '1' }, items: [] };
    response.end(JSON.stringify(/^\/apis?$/.test(request.url ?? '') ? discoveryOf([]) : list));
  });
  writeFileSync(env.KUBECONFIG, kubeconfigOf(`https://127.0.0.1:${server.port}`, { token: 'unused' }));
  const status = await run('status', '-o', 'json').finally(() => server.close());
  expect(JSON.parse(status)).toMatchObject({ scenarios: [] });

  const { folder: released, points } = await releasedBucket('b1b6eeb1');
  const store = ['--store', join(released, 'bucket'), '--key', join(released, 'test-only-recovery.key')];
  const exported = await run('export', 'dr/compat-b1b6eeb1', ...store, '--to', inFolder('exported'));
  expect(exported).toContain(points.at(-1)?.name);

  rmSync(inFolder('libraries.js'));
  expect(await run('region', 'add', '--help')).toContain('--context');
});
