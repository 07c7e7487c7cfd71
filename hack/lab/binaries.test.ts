import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import {
  BINARY_MODULES,
  BINARY_NAMES,
  type BinaryModule,
  CORE_NAMES,
  MODULES_DIRECTORY,
  OLDEST_KUBERNETES,
} from './binaries.ts';
import { buildFlags, cacheDirectory } from './build/build-module.ts';

const goMod = (module: string) => readFileSync(join(MODULES_DIRECTORY, module, 'go.mod'), 'utf8');

/** As `tool PACKAGE`, or on a line of its own in a block. */
const toolLine = (name: string): RegExp => new RegExp(`^(tool |\\t)${name.replaceAll('.', '\\.')}$`, 'm');

const isOurs = (path: string): boolean => path.startsWith('.');

/** The versions of the program's Go module, including replacements. kubectl 1.x is the module version 0.x. */
function versionsOf(module: BinaryModule, text: string): readonly string[] {
  return [...text.matchAll(/(\S+) v(\S+)/g)]
    .filter(([, path = '']) =>
      isOurs(module.package) ? path.endsWith(`/${module.executable}`) : module.package.startsWith(path),
    )
    .map(([, path, version = '']) => (path === 'k8s.io/kubectl' ? version.replace(/^0\./, '1.') : version));
}

test('every program comes from exactly one module, in the order in which they are needed', () => {
  expect(BINARY_MODULES.flatMap((module) => module.names)).toEqual([...BINARY_NAMES]);
});

test('a lab without add-ons builds and waits for nothing of theirs', () => {
  const core = BINARY_MODULES.filter((module) => module.names.some((name) => CORE_NAMES.includes(name)));

  expect(core.flatMap((module) => module.names)).toEqual([...CORE_NAMES]);
  expect(CORE_NAMES).toContain('helm');
  expect(CORE_NAMES).not.toContain('velero');
});

test.each(BINARY_MODULES.map((module) => [module.module, module.executable, module] as const))(
  '%s, %s: the module file agrees with the manifest',
  (name, _executable, module) => {
    const text = goMod(name);

    expect(text).toContain(`module antipode.dev/lab/${name}\n`);
    expect(text).toMatch(/^go 1\.27\.\d+$/m);
    expect(text).toMatch(isOurs(module.package) ? '' : toolLine(module.package));
    expect(name === 'tether' ? [module.version] : versionsOf(module, text)).toContain(module.version);
  },
);

test('every check of an installed program asks for what the module pins', () => {
  for (const module of BINARY_MODULES) {
    for (const [name, check] of Object.entries(module.installed ?? {})) {
      const pinned =
        name === 'etcd' ? /etcd\/server\/v3 v(\S+)/.exec(goMod('kubernetes'))?.[1] : module.version;
      expect(check.rule.version).toBe(pinned);
    }
  }
});

test('the oldest Kubernetes in the tests is the oldest that the README and the chart accept', () => {
  const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
  const minor = OLDEST_KUBERNETES.version.split('.').slice(0, 2).join('.');

  expect(read('hack/lab/prebuilt/kubernetes-oldest.sha256')).toContain(`-${OLDEST_KUBERNETES.version}-`);
  expect(read('README.md')).toContain(`Kubernetes ${minor} or later`);
  expect(read('charts/antipode/Chart.yaml')).toContain(`kubeVersion: ">=${minor}.0-0"`);
});

test.each(['restic', 'rclone'])('the tests run the %s that the image ships', (name) => {
  const version = BINARY_MODULES.find((module) => module.executable === name)?.version;

  expect(readFileSync(new URL('../../Dockerfile', import.meta.url), 'utf8')).toContain(
    `ARG ${name.toUpperCase()}_IMAGE=${name}/${name}:${version}\n`,
  );
});

test('the README lists the exact versions that tests and benchmarks run', () => {
  const page = readFileSync(new URL('README.md', import.meta.url), 'utf8');
  const rows = [...page.matchAll(/^\| .*?: (`.*`) \| (\S+) \|$/gm)];
  const named = rows.flatMap(([, programs = '', version]) =>
    programs.split(', ').map((program) => [program.replaceAll('`', ''), version]),
  );

  const run = BINARY_MODULES.filter((module) => module.module !== 'tether').flatMap((module) =>
    module.names.map((name) => [
      name,
      name === 'etcd' ? module.installed?.etcd?.rule.version : module.version,
    ]),
  );
  expect(Object.fromEntries(named)).toEqual(Object.fromEntries(run));
});

test.each([
  ['Kubernetes', 'kubernetes'],
  ['Helm', 'helm'],
  ['Velero', 'velero'],
  ['external-dns', 'external-dns'],
  ['CSI snapshot controller and sidecar', 'snapshot-controller'],
])('the installation page lists the tested release of %s', (what, executable) => {
  const page = readFileSync(new URL('../../docs/installation.md', import.meta.url), 'utf8');
  const row = page.split('\n').find((line) => line.startsWith(`| ${what} |`));
  const named = /(\S+) \|$/.exec(row ?? '')?.[1];

  const tested = BINARY_MODULES.find((module) => module.executable === executable)?.version;
  expect(named).toBe(tested?.split('.').slice(0, 2).join('.'));
});

test('programs are stripped, and told their version where they do not know it themselves', () => {
  const kubernetes = BINARY_MODULES.find((module) => module.executable === 'kubernetes');

  expect(kubernetes && buildFlags(kubernetes)).toEqual([
    '-trimpath',
    '-gcflags=all=-dwarf=false',
    '-ldflags',
    '-s -w -X k8s.io/component-base/version.gitVersion=v1.38.0',
  ]);
});

test('the cache follows XDG_CACHE_HOME', () => {
  expect(cacheDirectory({ XDG_CACHE_HOME: '/cache' })).toBe('/cache/antipode/lab');
});
