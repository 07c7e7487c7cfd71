/** Downloads a module's programs from conda-forge instead of compiling them. They are older than the pinned versions. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { LabError } from '../errors.ts';

const FETCH = join(import.meta.dirname, '..', 'prebuilt', 'fetch.sh');
const UNAVAILABLE = 3;

/**
 * @returns the path of each program, or why they cannot be downloaded
 * @throws LabError 'CommandFailed' if a package does not have its checksum or cannot be unpacked
 */
export function fetchPrebuilt<Name extends string>(
  { executable, names }: { readonly executable: string; readonly names: readonly Name[] },
  environment: NodeJS.ProcessEnv,
): Promise<ReadonlyMap<Name, string> | string> {
  return new Promise((resolve, reject) => {
    execFile(FETCH, [executable], { env: environment }, (error, stdout, stderr) => {
      if (error === null) resolve(new Map(names.map((name) => [name, join(stdout.trim(), 'bin', name)])));
      else if (error.code === UNAVAILABLE) resolve(stderr.trim());
      else reject(new LabError('CommandFailed', stderr.trim(), { cause: error }));
    });
  });
}
