/**
 * The process behind `npm run lab -- up`. It owns a lab until a signal or the control socket stops it, and
 * the starting command shows its output as progress. Its arguments are the lab's name and the log file that
 * receives that output. The log is deleted after a clean exit.
 */
import { rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { removeWhenEmpty } from './directories.ts';
import { LabError } from './errors.ts';
import { DEFAULT_LAB, startLab } from './lab.ts';

const [name = DEFAULT_LAB, log] = process.argv.slice(2);
process.on('exit', (code) => {
  if (code !== 0 || log === undefined) return;
  rmSync(log, { force: true });
  removeWhenEmpty(dirname(log));
});
const ending = new AbortController();
for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) {
  process.on(signal, () => ending.abort(new LabError('Stopping', `stopped by ${signal}`)));
}
try {
  const lab = await startLab({
    name,
    progress: (line) => console.log(line),
    signal: ending.signal,
  });
  const stop = () => void lab.stop();
  // Stop the lab on a signal, because its servers would otherwise keep this process alive.
  if (ending.signal.aborted) stop();
  else ending.signal.addEventListener('abort', stop, { once: true });
} catch (error) {
  if (!(error instanceof LabError)) throw error;
  console.error(error.message);
  process.exitCode = 1;
}
