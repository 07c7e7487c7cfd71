/** Runs the programs that a release needs. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/** @returns the program's stdout @throws Error with its stderr if it exits non-zero */
export async function run(program: string, args: readonly string[], cwd: string): Promise<string> {
  const { stdout } = await promisify(execFile)(program, args, { cwd, maxBuffer: 64 * 1024 * 1024 });
  return stdout;
}
