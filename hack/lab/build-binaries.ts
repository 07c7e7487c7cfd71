/** `node hack/lab/build-binaries.ts [NAME...]`: builds the named lab programs, or all of them, unless they are cached. */
import { BINARY_NAMES } from './binaries.ts';
import { cacheDirectory } from './build/build-module.ts';
import { provideBinaries } from './build/ensure.ts';
import { LabError } from './errors.ts';

const wanted = process.argv.slice(2);
const started = performance.now();
console.log(`Lab programs are cached in ${cacheDirectory(process.env)}.`);
console.log('The first build takes up to 30 minutes on two cores. Cached builds take a second.');
try {
  await provideBinaries(
    {
      environment: process.env,
      progress: (line) => console.log(line),
      verbose: true,
      monotonic: () => performance.now(),
    },
    BINARY_NAMES.filter((name) => wanted.length === 0 || wanted.includes(name)),
  ).all();
  console.log(`Finished in ${((performance.now() - started) / 1000).toFixed(0)} s.`);
} catch (error) {
  if (!(error instanceof LabError)) throw error;
  console.error(error.message);
  process.exitCode = 1;
}
