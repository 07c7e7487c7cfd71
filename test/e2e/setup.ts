/**
 * Global setup of an e2e run. It builds the operator and starts one lab per worker, which that worker's test files
 * share, and stops the labs at the end. With `ANTIPODE_E2E_LAB=attach`, the tests use the lab that
 * `npm run lab -- up` started and leave it running, which saves the startup time on every run.
 */
import { join } from 'node:path';
import type { TestProject } from 'vitest/node';
import { bundle } from '../../hack/bundle.ts';
import { provideBinaries } from '../../hack/lab/build/ensure.ts';
import { attachTo } from '../../hack/lab/control-client.ts';
import { labsDirectory } from '../../hack/lab/directories.ts';
import { DEFAULT_LAB, startLab } from '../../hack/lab/lab.ts';
import type { Lab } from '../../hack/lab/types.ts';

declare module 'vitest' {
  interface ProvidedContext {
    /** The lab directories to pass to attachLab, one for each worker. */
    labDirectories: readonly string[];
  }
}

export async function setup(project: TestProject): Promise<() => Promise<void>> {
  await bundle();
  const labs = labsDirectory(process.env);
  if (process.env['ANTIPODE_E2E_LAB'] === 'attach') {
    const directory = join(labs, DEFAULT_LAB);
    await attachTo(directory);
    project.provide('labDirectories', [directory]);
    return async () => undefined;
  }
  await provideBinaries({
    environment: process.env,
    progress,
    monotonic: () => performance.now(),
  }).all();
  const names = Array.from({ length: workersOf(project) }, (_, index) => `e2e-${process.pid}-${index + 1}`);
  const started: Lab[] = [];
  for (const name of names) started.push(await startLab({ name, progress }));
  project.provide(
    'labDirectories',
    names.map((name) => join(labs, name)),
  );
  return async () => {
    await Promise.all(started.map((lab) => lab.stop()));
  };
}

const workersOf = ({ config }: TestProject): number => config.maxWorkers;

function progress(line: string): void {
  console.log(`lab: ${line}`);
}
