/** Two database hosts for examples/replicators/postgresql: real servers on loopback, and a local stand-in for `ssh`. */
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import {
  appendFileSync,
  chownSync,
  copyFileSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { freePort } from '../../../hack/harness/ports.ts';
import type { ReplicatorRequest } from '../../../src/api/replicator-contract.ts';
import { parseResponse } from '../../../src/domain/data/replicators/validate.ts';

export const EXAMPLE = join(import.meta.dirname, '../../../examples/replicators/postgresql');
const execute = promisify(execFile);
/** PostgreSQL refuses to run as root. */
const IS_ROOT = process.getuid?.() === 0;
const NOBODY = 65534;
const AS_OWNER = IS_ROOT ? ['setpriv', `--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups'] : [];
const SSH = `#!/bin/bash
here=$(dirname "$0")
exec setsid -w env -i SSH_ORIGINAL_COMMAND="\${!#}" ${AS_OWNER.join(' ')} "$here/host.sh" "$here/settings" </dev/null
`;

function searchPath(): string {
  const debian = '/usr/lib/postgresql';
  const versions = existsSync(debian) ? readdirSync(debian).map((name) => join(debian, name, 'bin')) : [];
  const path = process.env['PATH'] ?? '';
  const folder = [...versions, ...path.split(':')].find((each) => existsSync(join(each, 'initdb')));
  if (folder === undefined) throw new Error('initdb was not found: install the packages postgresql and jq');
  return `${folder}:/usr/bin:/bin`;
}

function aHost(port: number, peerPort: number, password: string) {
  const PATH = searchPath();
  const home = mkdtempSync(join(tmpdir(), 'antipode-pg-'));
  if (IS_ROOT) chownSync(home, NOBODY, NOBODY);
  const data = join(home, 'data');
  const address = (at: number, user: string) =>
    `host=127.0.0.1 port=${at} user=${user} dbname=postgres password=${password}`;
  const settings = {
    PATH,
    HOME: home,
    PGDATA: data,
    PGHOST: '127.0.0.1',
    PGPORT: String(port),
    PGUSER: 'postgres',
    PGPASSWORD: password,
    UPSTREAM: address(peerPort, 'postgres'),
  };
  writeFileSync(
    join(home, 'settings'),
    Object.entries(settings)
      .map(([name, value]) => `${name}='${value}'\n`)
      .join(''),
  );
  writeFileSync(join(home, 'password'), password);
  writeFileSync(join(home, 'ssh'), SSH, { mode: 0o755 });
  for (const name of ['host.sh', 'setup.sql']) copyFileSync(join(EXAMPLE, name), join(home, name));
  const run = async (...command: readonly string[]) =>
    (await execute('env', [...AS_OWNER, ...command], { cwd: home, env: settings })).stdout.trim();
  const sql = (query: string) => run('psql', '-XAtqw', '-c', query);
  /** Ends all processes at once, without a checkpoint and without sending the remaining WAL. */
  const kill = () => run('pg_ctl', 'stop', '-m', 'immediate');
  const untilRebuildEnds = () => run('flock', 'data.rebuild-lock', 'true');
  const jobEnvironment = {
    PATH: `${home}:${EXAMPLE}:${PATH}`,
    LOCAL: address(port, 'antipode'),
    PEER: address(peerPort, 'antipode'),
    SSH_TARGET: '127.0.0.1',
  };
  return {
    data,
    jobEnvironment,
    run,
    sql,
    kill,
    untilRebuildEnds,
    start: () => run('pg_ctl', 'start', '-l', 'data.log'),
    write: (entry: string) => sql(`INSERT INTO entries VALUES ('${entry}')`),
    entries: async () => (await sql('SELECT * FROM entries')).split('\n'),
    /** Stops streaming from the other host. */
    disconnect: async () => {
      await sql("ALTER SYSTEM SET primary_conninfo = ''");
      await run('pg_ctl', 'restart', '-l', 'data.log');
    },
    replaced: () => readdirSync(home).filter((name) => name.startsWith('data.replaced-')),
    /** Runs the replicator as this region's Job would. @throws Error if the response violates the contract */
    ask: async (verb: ReplicatorRequest['verb'], epoch = 0, token?: string) => {
      const env = { ...jobEnvironment, ANTIPODE_REQUEST: JSON.stringify({ version: 1, verb, epoch, token }) };
      const { stdout } = await execute('replicator.sh', { env });
      const response = parseResponse(stdout, verb);
      if (typeof response === 'string') throw new Error(`${response}: ${stdout}`);
      return response;
    },
    remove: async () => {
      await untilRebuildEnds();
      if (existsSync(join(data, 'postmaster.pid'))) await kill();
      rmSync(home, { recursive: true });
    },
  };
}
export type Host = ReturnType<typeof aHost>;

/** The first host runs a primary, and the second has no data. */
export async function startHosts(): Promise<readonly [Host, Host]> {
  const [first, second] = await Promise.all([freePort(), freePort()]);
  const password = randomUUID();
  const primary = aHost(first, second, password);
  await primary.run('initdb', '--no-sync', '-U', 'postgres', '--auth=scram-sha-256', '--pwfile=password');
  appendFileSync(
    join(primary.data, 'postgresql.conf'),
    "listen_addresses = '127.0.0.1'\nunix_socket_directories = ''\nwal_keep_size = 256MB\nwal_retrieve_retry_interval = 500ms\n",
  );
  await primary.start();
  await primary.run('psql', '-Xw', '-v', 'ON_ERROR_STOP=1', '-v', `password=${password}`, '-f', 'setup.sql');
  await primary.sql('CREATE TABLE entries (entry text)');
  return [primary, aHost(second, first, password)];
}
