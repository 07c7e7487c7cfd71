/**
 * Measures the peak RSS of the native engine with large Helm release Secrets, under the chart's heap limit. The API
 * servers and S3 are simulated in this process, and the engine runs in another (large-objects-engine.ts).
 *
 * Options: --count 300 --kilobytes 700 --scenarios 1 --s3
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { build } from 'esbuild';
import { heapFlags } from '../../hack/harness/operator.ts';
import { startS3Server } from '../support/store/s3-server.ts';
import type { EngineTask } from './large-objects-engine.ts';
import { startApiServer } from './large-objects-server.ts';

const { values } = parseArgs({
  options: {
    count: { type: 'string', default: '300' },
    kilobytes: { type: 'string', default: '700' },
    scenarios: { type: 'string', default: '1' },
    s3: { type: 'boolean', default: false },
  },
});
const namespaces = Array.from({ length: Number(values.scenarios) }, (_, index) => `shop-${index + 1}`);
const secrets = namespaces.map((namespace) => ({
  namespace,
  count: Number(values.count),
  kilobytes: Number(values.kilobytes),
}));
const [source, recovery] = [await startApiServer(secrets, false), await startApiServer(secrets, true)];
const s3 = values.s3 ? await startS3Server() : undefined;
const directory = await mkdtemp(join(tmpdir(), 'antipode-bench-'));
try {
  // The engine is bundled, because a TypeScript loader would add to its memory.
  const outfile = join(directory, 'engine.mjs');
  await build({
    entryPoints: [join(import.meta.dirname, 'large-objects-engine.ts')],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    banner: {
      js: "import { createRequire as requireFrom } from 'node:module'; const require = requireFrom(import.meta.url);",
    },
  });
  const task: EngineTask = {
    source: source.port,
    recovery: recovery.port,
    s3: s3?.port,
    directory,
    namespaces,
  };
  const env = { ...process.env, UV_THREADPOOL_SIZE: '32' };
  const engine = spawn(process.execPath, [...heapFlags(), outfile, JSON.stringify(task)], {
    stdio: 'inherit',
    env,
  });
  await once(engine, 'exit');
  process.exitCode = engine.exitCode ?? 1;
} finally {
  s3?.close();
  await Promise.all([source.close(), recovery.close(), rm(directory, { recursive: true })]);
}
