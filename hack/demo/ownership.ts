/** Tells the demo's clusters from those of `make lab` and `make test-kind`, so that the demo removes only its own. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { kindDirectory } from '../kind/bash.ts';
import { labsDirectory } from '../lab/directories.ts';

/** The environment of the demo's lab, which has a directory of its own. */
export const demoLabEnvironment = (environment: NodeJS.ProcessEnv) => ({
  ...environment,
  ANTIPODE_LAB_DIR: join(labsDirectory(environment), 'demo'),
});

/** The kind clusters have fixed names, so there is only one set. `down.sh` removes this file with their storage. */
const markerOf = (environment: NodeJS.ProcessEnv): string =>
  join(kindDirectory(environment), 'storage', 'demo');

export function kindOwner(environment: NodeJS.ProcessEnv): 'demo' | 'other' | 'none' {
  const marker = markerOf(environment);
  if (existsSync(marker)) return 'demo';
  return existsSync(dirname(marker)) ? 'other' : 'none';
}

/** Call this before creating the clusters, so that `make demo-down` also cleans up after a failed start. */
export function markKindAsDemo(environment: NodeJS.ProcessEnv): void {
  mkdirSync(dirname(markerOf(environment)), { recursive: true });
  writeFileSync(markerOf(environment), '');
}

export const OTHER_KIND_CLUSTERS =
  'The existing kind clusters do not belong to the demo, and were kept. To remove them, run hack/kind/down.sh';
