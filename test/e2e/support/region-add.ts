/** Runs `region add` from a KUBECONFIG with one file per cluster. */
import { execFile } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { OPERATOR_NAMESPACE } from '../../../hack/harness/install.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';

const CLI = join(import.meta.dirname, '..', '..', '..', 'dist', 'cli', 'main.js');

/** The lab's kubeconfigs all have the same user name, which would collide when they are merged. */
async function ownFile({ name, kubeconfig, directory }: LabCluster): Promise<string> {
  const path = join(directory, 'region-add.kubeconfig');
  const text = await readFile(kubeconfig, 'utf8');
  await writeFile(path, text.replaceAll(/: user$/gm, `: ${name}`), { mode: 0o600 });
  return path;
}

/** A KUBECONFIG whose current context is the objective cluster. */
export const allContexts = async (lab: Lab): Promise<string> =>
  (await Promise.all([lab.objective, lab.source, lab.recovery].map(ownFile))).join(delimiter);

export const addRegion = (lab: Lab, { name }: LabCluster, ...options: readonly string[]) =>
  runWithContexts(lab, ['region', 'add', name, '--context', name, ...options]);

export async function runWithContexts(lab: Lab, command: readonly string[]) {
  const KUBECONFIG = await allContexts(lab);
  const args = [CLI, ...command];
  return new Promise<{ code: unknown; stdout: string; stderr: string }>((resolve) => {
    execFile(process.execPath, args, { env: { KUBECONFIG } }, (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, stdout, stderr }),
    );
  });
}

export async function deleteRegionTokens(lab: Lab): Promise<void> {
  for (const region of [lab.source, lab.recovery])
    await region.kubectl([
      '-n',
      OPERATOR_NAMESPACE,
      'delete',
      'secret/antipode-region-token',
      '--ignore-not-found',
    ]);
}
