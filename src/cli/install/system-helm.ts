/** Runs the user's Helm with the chart that the CLI carries, as a folder or embedded in the single executable. */
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getAsset, isSea } from 'node:sea';
import { fileURLToPath } from 'node:url';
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
  const env = Object.fromEntries(
    Object.entries(environment).filter(([name]) => !/^HELM_(KUBE|DRIVER)/.test(name)),
  );
  const run = (args: readonly string[], signal: AbortSignal) =>
    new Promise<string>((resolve, reject) => {
      execFile('helm', args, { env, signal, maxBuffer: 64 * 1024 * 1024 }, (error, stdout, stderr) => {
        if (error === null) resolve(stdout);
        else if (signal.aborted) reject(signal.reason);
        else if (error.code === 'ENOENT')
          reject(new InstallError('helm is not on your PATH: install Helm 3.13 or newer'));
        else reject(new InstallError(`helm ${args[0]} failed: ${stderr.trim() || error.message}`));
      });
    });
  return async (args, signal, values) => {
    if (values === undefined) return run(args, signal);
    const folder = await mkdtemp(join(tmpdir(), 'antipode-chart-'));
    try {
      const chart = isSea() ? join(folder, CHART_ASSET) : fileURLToPath(chartFolder);
      if (isSea()) await writeFile(chart, Buffer.from(getAsset(CHART_ASSET)));
      await writeFile(join(folder, 'values.json'), JSON.stringify(values));
      return await run([...args, chart, '--values', join(folder, 'values.json')], signal);
    } finally {
      await rm(folder, { recursive: true });
    }
  };
}
