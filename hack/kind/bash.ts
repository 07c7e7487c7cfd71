/** Runs shell commands as a user would, with the programs that the scripts in this folder built or found. */
import { spawn } from 'node:child_process';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

const HERE = import.meta.dirname;
/** How many lines of a failed command's output its error includes. */
const ERROR_TAIL_LINES = 40;

export interface BashOptions {
  /** @default the checkout */
  readonly cwd?: string;
  /** Receives each line of standard output and standard error as it is printed. */
  readonly say?: (line: string) => void;
}

/** @returns the command's standard output. @throws Error with the tail of its output if it fails */
export async function bash(command: string, { cwd, say }: BashOptions = {}): Promise<string> {
  const home = kindDirectory(process.env);
  const checkout = cwd ?? join(HERE, '..', '..');
  const environment = {
    ...process.env,
    // The quick start adds dist/bin, but each command here runs in a new shell.
    PATH: [join(checkout, 'dist', 'bin'), join(HERE, 'bin'), join(home, 'bin'), process.env['PATH']].join(
      ':',
    ),
    KUBECONFIG: join(home, 'kubeconfig', 'all'),
    // Use the credentials from s3.yaml, never the user's.
    AWS_ACCESS_KEY_ID: 'points',
    AWS_SECRET_ACCESS_KEY: 'correct-horse',
  };
  const child = spawn('bash', ['-euo', 'pipefail', '-c', command], {
    cwd: checkout,
    env: environment,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const all: string[] = [];
  const printed: string[] = [];
  const read = async (stream: NodeJS.ReadableStream, kept: string[]) => {
    for await (const line of createInterface({ input: stream })) {
      all.push(line);
      kept.push(line);
      say?.(line);
    }
  };
  const ended = new Promise<number | null>((resolve, reject) => {
    child.once('error', reject).once('close', resolve);
  });
  await Promise.all([read(child.stdout, printed), read(child.stderr, [])]);
  const code = await ended;
  if (code !== 0)
    throw new Error(`${command.trim()}\nexited with ${code}:\n${all.slice(-ERROR_TAIL_LINES).join('\n')}`);
  return printed.join('\n');
}

/** Runs a command with the functions and variables of `lib.sh`. */
export const bashWithLibrary = (command: string): Promise<string> =>
  bash(`. ${join(HERE, 'lib.sh')}; ${command}`);

/** Returns `$ANTIPODE_KIND`, which defaults to the user's cache. Must match `lib.sh`. */
export function kindDirectory(environment: NodeJS.ProcessEnv): string {
  const cache = environment['XDG_CACHE_HOME'] ?? join(homedir(), '.cache');
  return environment['ANTIPODE_KIND'] ?? join(cache, 'antipode', 'kind');
}
