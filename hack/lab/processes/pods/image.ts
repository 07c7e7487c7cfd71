/** Simulates Antipode's image, using the files of the checkout and the lab's restic or rclone. */

import { dirname, join } from 'node:path';
import type { BinaryName } from '../../binaries.ts';
import { provideBinaries } from '../../build/ensure.ts';
import type { Container } from './pod.ts';

const CHECKOUT = join(import.meta.dirname, '..', '..', '..', '..');
const APP = '/app/';

const programs = new Map<BinaryName, Promise<string>>();

/** Other containers are returned as they are. @throws LabError if the program cannot be built */
export async function withImage(container: Container, podName: string): Promise<Container> {
  const [, script = '', ...rest] = container.command;
  if (!script.startsWith(APP)) return container;
  const options = { environment: process.env, progress: () => undefined, monotonic: () => performance.now() };
  // Only the tests of buckets should have to build rclone.
  const name = podName.startsWith('bucket-') ? 'rclone' : 'restic';
  const program = programs.get(name) ?? provideBinaries(options, [name]).path(name);
  programs.set(name, program);
  return {
    ...container,
    command: ['node', join(CHECKOUT, script.slice(APP.length)), ...rest],
    env: [{ name: 'PATH', value: `${dirname(await program)}:/usr/bin:/bin` }, ...container.env],
  };
}
