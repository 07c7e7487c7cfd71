/** Bundles the worker with the unchanged product, or with one of its safeguards disabled. */
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { build, type Plugin } from 'esbuild';
import { COMMON_JS } from '../../../hack/bundle.ts';
import { SAFEGUARDS } from '../safeguards.ts';

const ROOT = join(import.meta.dirname, '../../..');
const SYNCHRONOUS = join(import.meta.dirname, '../kernel/synchronous.ts');

const deterministic: Plugin = {
  name: 'deterministic',
  setup: (building) => {
    building.onResolve({ filter: /^node:zlib$|\/gunzip\.ts$|^\.\/x25519\.js$/ }, ({ importer }) =>
      /^src\/(?!mover-pod\/)|\/age-encryption\//.test(relative(ROOT, importer))
        ? { path: SYNCHRONOUS }
        : undefined,
    );
    // Each simulated operator would leave a real timer behind, which measures the worker.
    building.onLoad({ filter: /prom-client\/lib\/defaultMetrics\.js$/ }, () => ({
      contents: 'module.exports = () => {};',
    }));
  },
};

function without(safeguard: string): Plugin {
  const edits = SAFEGUARDS[safeguard]?.edits;
  if (edits === undefined)
    throw new Error(`"${safeguard}" is not a safeguard: use one of ${Object.keys(SAFEGUARDS).join(', ')}`);
  return {
    name: 'without-safeguard',
    setup: (building) => {
      for (const file of new Set(edits.map((edit) => edit.file)))
        building.onLoad({ filter: new RegExp(`${file}$`) }, ({ path }) => ({
          loader: 'ts',
          contents: edits
            .filter((edit) => edit.file === file)
            .reduce((text, { from, to }) => text.replace(from, to), readFileSync(path, 'utf8')),
        }));
    },
  };
}

export async function bundleWorker(
  outfile: string,
  disabledSafeguard: string | undefined,
  entry = 'worker.ts',
): Promise<void> {
  await build({
    absWorkingDir: ROOT,
    entryPoints: [join(import.meta.dirname, entry)],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    banner: { js: COMMON_JS },
    plugins: [deterministic, ...(disabledSafeguard === undefined ? [] : [without(disabledSafeguard)])],
    logLevel: 'error',
  });
}
