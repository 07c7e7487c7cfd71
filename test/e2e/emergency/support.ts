/** Runs the bundled CLI as on a laptop that has only the store's credentials, the key and one kubeconfig. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { S3Login } from '../../../hack/harness/s3.ts';
import { TEST_KEY } from '../../../hack/harness/test-key.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { keyFileText } from '../../../src/domain/objects/point-format/recovery-key.ts';

const CLI = join(import.meta.dirname, '../../../dist/cli/main.js');

/** The key that `installOn` installs, in each laptop's directory. */
export const KEY_FILE = 'test.key';

export function laptop(lab: Lab, s3?: S3Login) {
  const cwd = mkdtempSync(join(lab.directory, 'laptop-'));
  writeFileSync(join(cwd, KEY_FILE), keyFileText([TEST_KEY]));
  const env = {
    HOME: cwd,
    KUBECONFIG: lab.recovery.kubeconfig,
    ...(s3 && {
      AWS_ACCESS_KEY_ID: s3.accessKeyId,
      AWS_SECRET_ACCESS_KEY: s3.secretAccessKey,
      AWS_ENDPOINT_URL: s3.endpoint,
    }),
  };
  const start = (...args: string[]) => {
    const child = spawn(process.execPath, [CLI, ...args], { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] });
    const output = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const)
      child[name].on('data', (text) => (output[name] += text));
    const ended = once(child, 'close').then(() => ({ ...output, code: child.exitCode }));
    return { child, output, ended };
  };
  const run = (...args: string[]) => start(...args).ended;
  /** @returns the standard output. @throws if the command fails */
  const succeed = async (...args: string[]) => {
    const { code, stdout, stderr } = await run(...args);
    if (code !== 0) throw new Error(`antipode ${args.join(' ')} exited with ${code}:\n${stdout}${stderr}`);
    return stdout;
  };
  return { cwd, start, run, succeed };
}
