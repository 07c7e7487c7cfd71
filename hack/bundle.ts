/**
 * Bundles the operator, CLI, console server and mover with their libraries, so that they need only Node, and
 * bundles the web console for browsers. `npm run build` runs this, as do the image build and installations
 * from a file or from Git.
 */
import { copyFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type BuildOptions, build, type Metafile, type Plugin, transform } from 'esbuild';
import { textAt } from '../src/api/fields.ts';
import { EMBEDDED_LIBRARY_FILES } from '../src/domain/executions/dr-test/embedded-programs.ts';

const ROOT = join(import.meta.dirname, '..');
const DIST = join(ROOT, 'dist');

/** Defines the globals that CommonJS libraries need and that ES modules lack. */
export const COMMON_JS = `import { createRequire as __createRequire } from 'node:module';
const require = __createRequire(import.meta.url);
const __filename = import.meta.filename;
const __dirname = import.meta.dirname;`;

export interface BundledPackage {
  readonly name: string;
  readonly version: string;
  /** An SPDX expression. */
  readonly license: string | undefined;
  /** The licence text, which must be distributed with the package. */
  readonly text: string;
}

/** @returns the packages in the bundles @throws with esbuild's messages */
export async function bundle(): Promise<readonly BundledPackage[]> {
  const { metafile } = await build({
    absWorkingDir: ROOT,
    // Released charts and operators name dist/mover/main.js.
    entryPoints: {
      main: 'src/operator/main.ts',
      'console-server': 'src/console-server/main.ts',
      'mover/main': 'src/mover-pod/main.ts',
    },
    outdir: DIST,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node26',
    banner: { js: COMMON_JS },
    // Licence texts are written to LICENSES.txt instead.
    legalComments: 'none',
    logLevel: 'warning',
    metafile: true,
  });
  const cli = await bundleCli(join(DIST, 'cli'));
  const pages = await bundleConsole(join(DIST, 'console'));
  const inputs = Object.keys({ ...metafile.inputs, ...cli.inputs, ...pages.inputs });
  const packages = packagesOf([...inputs, ...EMBEDDED_LIBRARY_FILES]);
  const licenses = packages.map(
    ({ name, version, license, text }) => `${name} ${version} (${license})\n${text}`,
  );
  writeFileSync(join(DIST, 'LICENSES.txt'), licenses.join(`\n${'-'.repeat(80)}\n`));
  return packages;
}

const rewriting = (rewrite: (source: string) => string): Plugin => ({
  name: 'rewrite',
  setup: (building) =>
    building.onLoad({ filter: /\.tsx?$/ }, ({ path }) => ({
      contents: rewrite(readFileSync(path, 'utf8')),
      loader: 'default',
    })),
});

/** esbuild drops unused exports only from a namespace that is imported directly. Zod's would be half of the console bundle. */
const withoutUnusedZod = (source: string): string =>
  source.replace("import { z } from 'zod'", "import * as z from 'zod'");

/** The descriptions of the API's fields are for the CRDs and the reference. The console shows none. */
const withoutDescriptions = (source: string): string =>
  source.replaceAll(/\.describe\(\s*(?:'(?:[^'\\\n]|\\.)*'|"(?:[^"\\\n]|\\.)*"),?\s*\)/g, '');

/**
 * The compile cache halves the time that the CLI takes to start. Node's default folder for it is shared with other
 * users, and its code runs with the user's cluster credentials.
 */
const LAUNCHER = `#!/usr/bin/env node
const { HOME, XDG_CACHE_HOME } = process.env;
if (HOME) require('node:module').enableCompileCache((XDG_CACHE_HOME || HOME + '/.cache') + '/antipode/cli');
require('./commands.js');
`;

/** Stands for a module, and loads it when one of its exports is first read. */
const LAZY = `const __lazy = (load) => Object.create(new Proxy({}, {
  get: (_, name, self) => Object.defineProperty(self, name, { value: load()[name] })[name],
}));`;
/** The only package that the help needs. */
const HELP_PACKAGE = 'commander';

/**
 * Converts a source file to CommonJS in which each import is loaded on first use, so that a command runs only the
 * modules that it needs. No source file is imported for its side effects.
 * @param used receives the names that the file uses from each package
 */
async function withLazyImports(source: string, used: Map<string, Set<string>>): Promise<string> {
  const { code } = await transform(source, { loader: 'ts', format: 'cjs', define: FILE_URL });
  const imports = /^var (\w+) = (?:require\("(.+)"\)|__toESM\(require\("(?!node:|\.)(.+)"\)\));$/gm;
  return code.replaceAll(imports, (_, variable: string, named?: string, whole?: string) => {
    const path = named ?? whole ?? '';
    if (/^(\.|node:)/.test(path) || path === HELP_PACKAGE)
      return `var ${variable} = __lazy(() => require('${path}'));`;
    for (const [name] of code.matchAll(new RegExp(`(?<=\\b${variable}\\.)\\w+`, 'g')))
      used.getOrInsert(path, new Set()).add(name);
    return `var ${variable} = __lazy(() => require('./libraries.js')['${path}']());`;
  });
}

/** Resolving the sources here hides package.json from esbuild, which would treat them as ES modules. */
const asCommonJs = (convert: (source: string) => Promise<string>): Plugin => ({
  name: 'as-common-js',
  setup(building) {
    building.onResolve({ filter: /^\..*\.ts$/ }, ({ resolveDir, path }) => ({
      path: join(resolveDir, path),
    }));
    building.onLoad({ filter: /\.ts$/ }, async ({ path }) => ({
      contents: await convert(readFileSync(path, 'utf8')),
    }));
  },
});

/** Resolves `used:PACKAGE` to only those exports, so that esbuild drops the others. */
const usedExports = (used: ReadonlyMap<string, ReadonlySet<string>>): Plugin => ({
  name: 'used-exports',
  setup(building) {
    building.onResolve({ filter: /^used:/ }, ({ path }) => ({ path: path.slice(5), namespace: 'used' }));
    building.onLoad({ filter: /./, namespace: 'used' }, ({ path }) => ({
      contents: `export { ${[...(used.get(path) ?? [])].toSorted().join()} } from '${path}';`,
      resolveDir: ROOT,
    }));
  },
});

const FILE_URL = { 'import.meta.url': '__fileUrl' };

/**
 * Writes the CLI's launchers, `commands.js` with the sources, `libraries.js` with the packages that they import, and
 * `sdks.js` with those that they load with `await import`. They are CommonJS, which starts faster.
 */
export async function bundleCli(outdir: string): Promise<Pick<Metafile, 'inputs'>> {
  const common = {
    absWorkingDir: ROOT,
    bundle: true,
    platform: 'node',
    format: 'cjs',
    target: 'node26',
    supported: { 'dynamic-import': false },
    // Names stay, because libraries compare those of classes.
    minifyWhitespace: true,
    lineLimit: 500,
    define: FILE_URL,
    banner: {
      js: `'use strict'; const __fileUrl = require('node:url').pathToFileURL(__filename).href; ${LAZY}`,
    },
    legalComments: 'none',
    logLevel: 'warning',
    metafile: true,
  } as const satisfies BuildOptions;
  const packages = new Set<string>();
  const deferPackages = (source: string): string =>
    source.replaceAll(/await import\(\s*('(?!\.|node:)[^']+')\s*\)/g, (_, name: string) => {
      packages.add(name);
      return `await require('./sdks.js')[${name}]()`;
    });
  const used = new Map<string, Set<string>>();
  const commands = await build({
    ...common,
    entryPoints: ['./src/cli/main.ts'],
    outfile: join(outdir, 'commands.js'),
    external: ['./libraries.js', './sdks.js'],
    plugins: [asCommonJs((source) => withLazyImports(deferPackages(withoutUnusedZod(source)), used))],
  });
  const bundlePackages = (file: string, loaders: readonly string[]) =>
    build({
      ...common,
      stdin: {
        contents: `module.exports = { ${loaders.toSorted().join()} };`,
        resolveDir: ROOT,
        sourcefile: file,
      },
      outfile: join(outdir, file),
      plugins: [usedExports(used)],
    });
  const libraries = await bundlePackages(
    'libraries.js',
    [...used.keys()].map((name) => `'${name}': () => require('used:${name}')`),
  );
  const sdks = await bundlePackages(
    'sdks.js',
    [...packages].map((name) => `${name}: () => import(${name})`),
  );
  // The file's name selects the program. On Windows, npm starts it through a script, which hides the command's name.
  for (const name of ['main', 'kubectl-dr', 'kubectl_complete-dr'])
    writeFileSync(join(outdir, `${name}.js`), LAUNCHER, { mode: 0o755 });
  writeFileSync(join(outdir, 'package.json'), '{ "type": "commonjs" }\n');
  return { inputs: { ...commands.metafile.inputs, ...libraries.metafile.inputs, ...sdks.metafile.inputs } };
}

/** Bundles the web console. index.html has no inline scripts or styles. @throws with esbuild's messages */
export async function bundleConsole(outdir: string): Promise<Pick<Metafile, 'inputs'>> {
  const common = {
    absWorkingDir: ROOT,
    outdir,
    bundle: true,
    minify: true,
    format: 'esm',
    target: ['chrome147', 'firefox147', 'safari26.4'],
    legalComments: 'none',
    logLevel: 'warning',
    metafile: true,
  } as const satisfies BuildOptions;
  const pages = await build({
    ...common,
    entryPoints: [
      { in: 'console/main.tsx', out: 'console' },
      { in: 'console/style/style.css', out: 'console' },
    ],
    inject: ['console/jitless.ts'],
    jsx: 'automatic',
    jsxImportSource: 'preact',
    plugins: [rewriting((source) => withoutDescriptions(withoutUnusedZod(source)))],
  });
  // The layout worker is loaded on demand, when the first graph is drawn.
  const layout = await build({
    ...common,
    entryPoints: [{ in: 'console/pages/graph/layout-worker.ts', out: 'graph-layout' }],
  });
  copyFileSync(join(ROOT, 'console/index.html'), join(outdir, 'index.html'));
  return { inputs: { ...pages.metafile.inputs, ...layout.metafile.inputs } };
}

/** Describes the packages that the bundler's input files belong to. */
function packagesOf(inputs: readonly string[]): readonly BundledPackage[] {
  const folders = new Set(inputs.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []));
  return [...folders].toSorted().map((folder) => {
    const path = join(ROOT, folder);
    const packageJson: unknown = JSON.parse(readFileSync(join(path, 'package.json'), 'utf8'));
    const [name, version, license] = ['name', 'version', 'license'].map((field) =>
      textAt(packageJson, field),
    );
    if (name === undefined || version === undefined)
      throw new Error(`${folder}/package.json has no name or version`);
    const file = readdirSync(path).find((entry) => /^licen[cs]e/i.test(entry));
    const text = file === undefined ? '' : `\n${readFileSync(join(path, file), 'utf8').trim()}\n`;
    return { name, version, license, text };
  });
}

if (process.argv[1] === import.meta.filename) await bundle();
