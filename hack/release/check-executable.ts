/** Runs a built CLI as a user without Node.js would: unpacked from its archive, with an empty PATH. */
import { equal, match } from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { mkdir, readdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { run } from './run.ts';

const TIMEOUT_MILLIS = 60_000;

/** Serving the console's files sends no request to the cluster. */
const KUBECONFIG = {
  apiVersion: 'v1',
  kind: 'Config',
  'current-context': 'unused',
  contexts: [{ name: 'unused', context: { cluster: 'unused', user: 'unused' } }],
  clusters: [{ name: 'unused', cluster: { server: 'https://127.0.0.1:1' } }],
  users: [{ name: 'unused', user: { token: 'unused' } }],
};

interface CheckRequest {
  readonly archive: string;
  /** The folder with the console's files, which the executable must serve unchanged. */
  readonly pages: string;
  /** A new folder to unpack into. */
  readonly folder: string;
}

/** @throws AssertionError */
export async function checkExecutable({ archive, pages, folder }: CheckRequest): Promise<void> {
  await mkdir(folder);
  await run('tar', ['-xzf', archive], folder);
  for (const name of ['kubectl-dr', 'kubectl_complete-dr']) await symlink('antipode', join(folder, name));
  await writeFile(join(folder, 'kubeconfig'), JSON.stringify(KUBECONFIG));
  const options = { cwd: folder, env: { PATH: '', KUBECONFIG: 'kubeconfig' }, timeout: TIMEOUT_MILLIS };
  const call = (name: string, ...args: string[]) => promisify(execFile)(join(folder, name), args, options);

  const help = await call('antipode', '--help');
  match(help.stdout, /Usage: antipode/);
  equal(help.stderr, '');
  match((await call('kubectl-dr', '--help')).stdout, /Usage: kubectl dr/);
  match((await call('kubectl_complete-dr', 'fail')).stdout, /^failover\b/m);

  const server = spawn(join(folder, 'antipode'), ['console', '--no-open'], options);
  try {
    for await (const url of createInterface({ input: server.stdout })) return await checkPages(url, pages);
    throw new Error(
      `antipode console exited without printing its URL: ${(await server.stderr.toArray()).join('')}`,
    );
  } finally {
    server.kill();
  }
}

async function checkPages(url: string, pages: string): Promise<void> {
  const login = await fetch(url, { redirect: 'manual' });
  const headers = {
    cookie: login.headers
      .getSetCookie()
      .map((cookie) => cookie.split(';')[0])
      .join('; '),
  };
  const get = (path: string) => fetch(new URL(path, url), { headers });
  for (const name of await readdir(pages)) {
    const served = await (await get(name === 'index.html' ? '/' : `/${name}`)).text();
    equal(
      served === (await readFile(join(pages, name), 'utf8')),
      true,
      `The executable does not serve ${name}.`,
    );
  }
  equal((await get('/missing.js')).status, 404);
}
