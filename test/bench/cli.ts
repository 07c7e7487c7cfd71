/**
 * `make bench NAME=cli`: the CPU time of the packed CLI and the single executable, beside that of their Node.js with
 * an empty program. `status` reads empty lists from a local TLS server. Exits with 1 if help is too slow.
 */
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { checkExecutable } from '../../hack/release/check-executable.ts';
import { buildArchive } from '../../hack/release/executable.ts';
import { fetchNode, hostPlatform } from '../../hack/release/node-runtime.ts';
import { run } from '../../hack/release/run.ts';
import { ANTIPODE_VERSION } from '../../src/system/version.ts';
import { discoveryOf, kubeconfigOf, startServer } from '../support/kube/api-server.ts';
import { type Figure, print, withinLimits } from './figures.ts';

const ROUNDS = 7;
const HELP_LIMIT_MILLIS = 250;

const root = join(import.meta.dirname, '../..');
const work = await mkdtemp(join(tmpdir(), 'antipode-bench-cli-'));
const kubeconfig = join(work, 'kubeconfig');

/** The median of user plus system time, on all threads. */
async function measure(
  what: string,
  command: readonly string[],
  cache: 'empty' | 'kept' = 'empty',
): Promise<Figure> {
  const env = { HOME: work, KUBECONFIG: kubeconfig, TIMEFORMAT: '%3U %3S' };
  const times: number[] = [];
  for (let round = 0; round < ROUNDS; round += 1) {
    if (cache === 'empty') await rm(join(work, '.cache'), { recursive: true, force: true });
    const { stderr } = await promisify(execFile)(
      '/bin/bash',
      ['--norc', '-c', 'time "$@" 2>&1', 'bash', ...command],
      { env, cwd: work },
    );
    times.push(stderr.split(' ').reduce((sum, part) => sum + Number(part) * 1000, 0));
  }
  return { what, value: times.toSorted((a, b) => a - b)[Math.floor(ROUNDS / 2)] ?? Number.NaN, unit: 'ms' };
}

const figuresOf = async (name: string, node: string, cli: readonly string[]): Promise<readonly Figure[]> => [
  await measure(`${name}: node -e 0`, [node, '-e', '0']),
  { ...(await measure(`${name}: --help`, [...cli, '--help'], 'kept')), limit: HELP_LIMIT_MILLIS },
  await measure(`${name}: status, first run`, [...cli, 'status']),
  await measure(`${name}: status`, [...cli, 'status'], 'kept'),
];

const server = await startServer((_token, request, response) => {
  if (request.url?.includes('/leases/')) response.statusCode = 404;
  response.setHeader('content-type', 'application/json');
  const list = { apiVersion: 'v1', kind: 'List', metadata: { resourceVersion: '1' }, items: [] };
  response.end(JSON.stringify(/^\/apis?$/.test(request.url ?? '') ? discoveryOf([]) : list));
});
try {
  await writeFile(kubeconfig, kubeconfigOf(`https://127.0.0.1:${server.port}`, { token: 'unused' }));
  await run('npm', ['pack', '--loglevel=error', '--pack-destination', work], root);
  await run('tar', ['-xzf', `antipode-${ANTIPODE_VERSION}.tgz`], work);
  const node = await fetchNode(hostPlatform(process), work);
  const [folder, archive] = [join(work, 'executable'), join(work, 'executable.tar.gz')];
  await buildArchive({ root, builder: node, node, folder, archive });
  await checkExecutable({ archive, pages: join(root, 'dist/console'), folder: join(work, 'check') });
  const figures = [
    ...(await figuresOf('npm package', process.execPath, [process.execPath, 'package/dist/cli/main.js'])),
    ...(await figuresOf('executable', node.executable, [join(folder, 'antipode')])),
  ];
  print(figures);
  process.exitCode = withinLimits(figures) ? 0 : 1;
} finally {
  await server.close();
  await rm(work, { recursive: true });
}
