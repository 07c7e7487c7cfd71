/** Simulates Antipode's image, using the files of the checkout and the lab's restic. */
import { dirname, join } from 'node:path';
import { provideBinaries } from '../../build/ensure.ts';
import type { Container } from './pod.ts';

const CHECKOUT = join(import.meta.dirname, '..', '..', '..', '..');
const APP = '/app/';

let restic: Promise<string> | undefined;

/** Other containers are returned as they are. @throws LabError if restic cannot be built */
export async function withImage(container: Container): Promise<Container> {
  const [, script = '', ...rest] = container.command;
  if (!script.startsWith(APP)) return container;
  const options = { environment: process.env, progress: () => undefined, monotonic: () => performance.now() };
  restic ??= provideBinaries(options, ['restic']).path('restic');
  return {
    ...container,
    command: ['node', join(CHECKOUT, script.slice(APP.length)), ...rest],
    env: [{ name: 'PATH', value: `${dirname(await restic)}:/usr/bin:/bin` }, ...container.env],
  };
}
