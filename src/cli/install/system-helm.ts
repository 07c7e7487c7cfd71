/** Runs the user's Helm with the chart that the CLI carries, as a folder or embedded in the single executable. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getAsset, isSea } from 'node:sea';
import { text } from 'node:stream/consumers';
import { isatty } from 'node:tty';
import { fileURLToPath } from 'node:url';
import { filterFields, textAt } from '../../api/fields.ts';
import { InstallError } from './error.ts';

/** Also the name of the packaged chart among the executable's assets. */
export const CHART_ASSET = 'chart.tgz';

/**
 * @param values if given, the chart and these values are appended to the arguments
 * @returns Helm's output. @throws InstallError, or the signal's reason
 */
export type RunHelm = (args: readonly string[], signal: AbortSignal, values?: object) => Promise<string>;

export function systemHelm(chartFolder: URL, environment: NodeJS.ProcessEnv): RunHelm {
  // These would send Helm to another cluster than the one that was checked, or hide its releases.
  const env = filterFields(environment, (name) => !/^HELM_(KUBE|DRIVER)/.test(name));
  const run = async (args: readonly string[], signal: AbortSignal): Promise<string> => {
    // Helm runs the kubeconfig's credential plugin too, which may prompt.
    const child = spawn('helm', args, {
      env,
      signal,
      stdio: [isatty(0) ? 'inherit' : 'ignore', 'pipe', 'pipe'],
    });
    let errors = '';
    child.stderr.setEncoding('utf8').on('data', (chunk: string) => {
      errors += chunk;
      if (isatty(0) && !/^Error: /m.test(errors)) process.stderr.write(chunk);
    });
    const [output, [code]] = await Promise.all([text(child.stdout), once(child, 'close')]).catch(
      (error: Error) => {
        signal.throwIfAborted();
        const isMissing = textAt(error, 'code') === 'ENOENT';
        throw new InstallError(
          isMissing
            ? 'helm is not on your PATH: install Helm 3.13 or newer'
            : `helm cannot be run: ${error.message}`,
        );
      },
    );
    if (code !== 0) throw new InstallError(`helm ${args[0]} failed: ${errors.trim() || `exit code ${code}`}`);
    return output;
  };
  return async (args, signal, values) => {
    if (values === undefined) return run(args, signal);
    await using folder = await mkdtempDisposable(join(tmpdir(), 'antipode-chart-'));
    const chart = isSea() ? join(folder.path, CHART_ASSET) : fileURLToPath(chartFolder);
    if (isSea()) await writeFile(chart, Buffer.from(getAsset(CHART_ASSET)));
    await writeFile(join(folder.path, 'values.json'), JSON.stringify(values));
    return await run([...args, chart, '--values', join(folder.path, 'values.json')], signal);
  };
}
