/** Serves one Git repository over smart HTTP on loopback, with `git http-backend`. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { freePort } from './ports.ts';

export interface GitServer {
  readonly url: string;
  /** Commits these files, by path, to the branch `main`. @returns the commit's hash */
  commit(files: Readonly<Record<string, string>>): Promise<string>;
  /** Refuses connections until `start` is called. */
  stop(): Promise<void>;
  start(): Promise<void>;
  remove(): Promise<void>;
}

const run = promisify(execFile);

export async function startGitServer(): Promise<GitServer> {
  const root = await mkdtemp(join(tmpdir(), 'antipode-git-'));
  const repository = join(root, 'apps');
  // The user's own Git configuration could sign commits or run hooks.
  const env = { PATH: process.env['PATH'], HOME: root, GIT_CONFIG_NOSYSTEM: '1' };
  const git = async (...args: string[]): Promise<string> =>
    (
      await run('git', ['-c', 'user.name=Lab', '-c', 'user.email=lab@example.com', ...args], {
        cwd: repository,
        env,
      })
    ).stdout.trim();
  await mkdir(repository);
  await git('init', '--initial-branch=main');
  const port = await freePort();
  const server = createServer((request, response) =>
    serve(request, response, { ...env, GIT_PROJECT_ROOT: root }),
  );
  const start = async (): Promise<void> => void (await once(server.listen(port, '127.0.0.1'), 'listening'));
  const stop = async (): Promise<void> => {
    server.close().closeAllConnections();
    await once(server, 'close');
  };
  await start();
  return {
    url: `http://127.0.0.1:${port}/apps`,
    commit: async (files) => {
      for (const [path, text] of Object.entries(files)) {
        await mkdir(dirname(join(repository, path)), { recursive: true });
        await writeFile(join(repository, path), text);
      }
      await git('add', '--all');
      await git('commit', '--message=Release');
      return git('rev-parse', 'HEAD');
    },
    start,
    stop,
    remove: async () => {
      if (server.listening) await stop();
      await rm(root, { recursive: true, force: true });
    },
  };
}

function serve(request: IncomingMessage, response: ServerResponse, environment: NodeJS.ProcessEnv): void {
  const { pathname, search } = new URL(request.url ?? '/', 'http://localhost');
  const env = {
    ...environment,
    GIT_HTTP_EXPORT_ALL: '1',
    PATH_INFO: pathname,
    QUERY_STRING: search.slice(1),
    REQUEST_METHOD: request.method,
    HTTP_CONTENT_ENCODING: request.headers['content-encoding'],
    CONTENT_TYPE: request.headers['content-type'],
  };
  const backend = execFile('git', ['http-backend'], { env, encoding: 'buffer' }, (error, output) => {
    if (error !== null) return void response.writeHead(500).end(error.message);
    const bodyStart = output.indexOf('\r\n\r\n') + 4;
    const type =
      /^Content-Type: (.*)\r$/m.exec(output.subarray(0, bodyStart).toString())?.[1] ?? 'text/plain';
    return void response.writeHead(200, { 'content-type': type }).end(output.subarray(bodyStart));
  });
  if (request.method === 'POST' && backend.stdin !== null) request.pipe(backend.stdin);
}
