/** Runs kubectl, with what it is to read and all that it prints. */
import { execFile } from 'node:child_process';
import { LabCommandError } from './errors.ts';

const MAX_OUTPUT_BYTES = 64 * 1024 * 1024;

/**
 * @param args the first two say which cluster, and are left out of errors
 * @throws LabCommandError with its output when it exits non-zero
 */
export function runKubectl(
  program: string,
  args: readonly string[],
  options: { readonly input?: string } = {},
): Promise<string> {
  // Tests start it thousands of times, and collecting garbage is a third of its start.
  const env = { GOGC: '800', ...process.env };
  return new Promise((resolve, reject) => {
    const child = execFile(
      program,
      [...args],
      { maxBuffer: MAX_OUTPUT_BYTES, env },
      (error, stdout, stderr) => {
        if (error === null) {
          resolve(stdout);
          return;
        }
        const exitCode = typeof error.code === 'number' ? error.code : 1;
        const shown = `kubectl ${args.slice(2).join(' ')}`;
        reject(
          new LabCommandError(shown, { exitCode, stdout, stderr: stderr === '' ? error.message : stderr }),
        );
      },
    );
    // kubectl that fails early closes its input before it was read; its exit code says why.
    child.stdin?.on('error', () => undefined);
    child.stdin?.end(options.input ?? '');
  });
}
