/** Bundles and runs run/load-worker.ts, with the same arguments. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { bundleWorker } from './run/bundle.ts';

const folder = await mkdtemp(join(tmpdir(), 'antipode-load-'));
try {
  const program = join(folder, 'load.mjs');
  await bundleWorker(program, undefined, 'load-worker.ts');
  await import(program);
} finally {
  await rm(folder, { recursive: true });
}
