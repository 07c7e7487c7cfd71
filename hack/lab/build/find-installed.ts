/**
 * Finds installed programs, first in `KUBEBUILDER_ASSETS` and then on PATH. The programs of one module
 * are used together or not at all, because version skew between the scheduler and the API server causes
 * failures that are hard to diagnose.
 */
import { execFile } from 'node:child_process';
import { delimiter } from 'node:path';
import { promisify } from 'node:util';
import type { BinaryModule, BinaryName } from '../binaries.ts';
import { findExecutable } from './executable.ts';
import { fits } from './versions.ts';

const VERSION_DEADLINE_MS = 10_000;
const run = promisify(execFile);

/** @returns the path of each program in the module, or undefined if any is missing or incompatible */
export async function findInstalled(
  module: BinaryModule,
  environment: NodeJS.ProcessEnv,
): Promise<ReadonlyMap<BinaryName, string> | undefined> {
  const found = new Map<BinaryName, string>();
  for (const name of module.names) {
    const path = lookUp(name, environment);
    const check = module.installed?.[name];
    if (path === undefined || check === undefined) return undefined;
    if (!fits(await versionOutput(path, check.arguments), check.rule)) return undefined;
    found.set(name, path);
  }
  return found;
}

function lookUp(name: string, { KUBEBUILDER_ASSETS = '', PATH = '' }: NodeJS.ProcessEnv): string | undefined {
  return findExecutable(name, [KUBEBUILDER_ASSETS, PATH].join(delimiter));
}

/** Returns an empty string if the version command fails, which makes the program incompatible. */
async function versionOutput(path: string, args: readonly string[]): Promise<string> {
  try {
    const { stdout, stderr } = await run(path, [...args], { timeout: VERSION_DEADLINE_MS });
    return `${stdout}${stderr}`;
  } catch {
    return '';
  }
}
