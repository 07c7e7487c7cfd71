/** Commands as a user types them, with the programs that the scripts beside this file have built or found. */
import { spawn } from 'node:child_process';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

const HERE = import.meta.dirname;
/** Lines of a failed command that its error ends with. */
const SHOWN = 40;

export interface BashOptions {
  /** @default the checkout */
  readonly cwd?: string;
  /** Receives each line that is printed, also to standard error, as it comes. */
  readonly say?: (line: string) => void;
}

/** @returns what it printed to standard output. @throws Error with the last lines that it printed */
export async function bash(command: string, { cwd, say }: BashOptions = {}): Promise<string> {
  const home = kindDirectory(process.env);
  const environment = {
    ...process.env,
    PATH: [join(HERE, 'bin'), join(home, 'bin'), process.env['PATH']].join(':'),
    KUBECONFIG: join(home, 'kubeconfig', 'all'),
    // The quick start installs the CLI globally.
    npm_config_prefix: home,
    // The keys of s3.yaml, never those of the user.
    AWS_ACCESS_KEY_ID: 'points',
    AWS_SECRET_ACCESS_KEY: 'correct-horse',
  };
  const child = spawn('bash', ['-euo', 'pipefail', '-c', command], {
    cwd: cwd ?? join(HERE, '..', '..'),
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
  if (code !== 0) throw new Error(`${command.trim()}\nended with ${code}:\n${all.slice(-SHOWN).join('\n')}`);
  return printed.join('\n');
}

/** With the functions and variables of `lib.sh`. */
export const bashWithLibrary = (command: string): Promise<string> =>
  bash(`. ${join(HERE, 'lib.sh')}; ${command}`);

/** `$ANTIPODE_KIND`, by default in the user's cache; `lib.sh` says the same. */
export function kindDirectory(environment: NodeJS.ProcessEnv): string {
  const cache = environment['XDG_CACHE_HOME'] ?? join(homedir(), '.cache');
  return environment['ANTIPODE_KIND'] ?? join(cache, 'antipode', 'kind');
}
