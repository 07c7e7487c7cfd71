/**
 * `node hack/lab/program.ts NAME...` prints the name, version and path of each lab program, one per
 * line. Missing programs are built first.
 */
import { BINARY_MODULES, BINARY_NAMES } from './binaries.ts';
import { provideBinaries } from './build/ensure.ts';
import { LabError } from './errors.ts';

const wanted = BINARY_NAMES.filter((name) => process.argv.includes(name));
try {
  const progress = (line: string) => console.error(line);
  const deps = { environment: process.env, progress, monotonic: () => performance.now() };
  const programs = provideBinaries(deps, wanted);
  for (const name of wanted) {
    const version = BINARY_MODULES.find(({ names }) => names.includes(name))?.version;
    console.log(name, version, await programs.path(name));
  }
} catch (error) {
  if (!(error instanceof LabError)) throw error;
  console.error(error.message);
  process.exitCode = 1;
}
