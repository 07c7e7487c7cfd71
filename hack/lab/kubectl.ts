/** Runs kubectl with optional input and captures its output. */
import { execFile } from 'node:child_process';
import { LabCommandError } from './errors.ts';

const MAX_OUTPUT_BYTES = 64 * 1024 * 1024;

/**
 * @param args the first two select the cluster and are omitted from errors
 * @throws LabCommandError with its output when it exits non-zero
 */
export function runKubectl(
  program: string,
  args: readonly string[],
  options: { readonly input?: string } = {},
): Promise<string> {
  // Tests run kubectl thousands of times, and garbage collection takes a third of its startup time.
  const env = { ...process.env, GOGC: '800' };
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
        const cause = error.signal ? `it was killed by ${error.signal}` : error.message;
        reject(new LabCommandError(shown, { exitCode, stdout, stderr: stderr === '' ? cause : stderr }));
      },
    );
    // If kubectl fails early, it closes stdin unread. The exit code reports the failure.
    child.stdin?.on('error', () => undefined);
    child.stdin?.end(options.input ?? '');
  });
}
