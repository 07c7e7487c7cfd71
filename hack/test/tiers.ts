/** Which test files each command runs. `CONTRIBUTING.md` explains the tiers. Pure. */
import { type BinaryName, CORE_NAMES } from '../lab/binaries.ts';
import type { Importers } from './importers.ts';

/** The end-to-end files of `make test`: one for each main feature. Each also belongs to its area. */
export const CORE_FILES: readonly string[] = [
  'access/teams',
  'api/examples',
  'api/released',
  'dr-test/dr-test',
  'engine/capture-restore',
  'engine/released-point',
  'failover/region-loss',
  'mover/cycle',
  'mover/random-history',
  'moves/released-fence',
].map((name) => `test/e2e/${name}.test.ts`);

/** The browser tests of `make test`. The area `console` runs all of them. */
export const CORE_CONSOLE_FILES: readonly string[] = ['pages', 'moves'].map(
  (name) => `test/console/${name}.test.ts`,
);

/** The programs that the core files need. Velero and Prometheus are not built for `make test`. */
export const CORE_PROGRAMS: readonly BinaryName[] = [
  ...CORE_NAMES,
  'csi-provisioner',
  'csi-snapshotter',
  'snapshot-controller',
  'versitygw',
  'restic',
];

/** Each area is a folder of `test/e2e`, except `monitoring`, which is `test/monitoring`. */
export const AREAS = [
  'access',
  'api',
  'chart',
  'cli',
  'console',
  'csi',
  'dns',
  'dr-test',
  'emergency',
  'engine',
  'execution',
  'failover',
  'feasibility',
  'gitops',
  'health',
  'hooks',
  'kube',
  'lab',
  'monitoring',
  'mover',
  'moves',
  'platforms',
  'points',
  'readiness',
  'region',
  'replicators',
  's3-servers',
  'standby',
  'store',
  'velero',
  'volumes',
] as const;
export type Area = (typeof AREAS)[number];

export const folderOf = (area: Area): string =>
  area === 'monitoring' ? 'test/monitoring/' : `test/e2e/${area}/`;

export const areaOf = (path: string): Area | undefined =>
  AREAS.find((area) => path.startsWith(folderOf(area)));

/** The areas that exercise a path through a running program, which no import shows. The first match decides. */
const AREAS_BY_PATH: readonly (readonly [RegExp, readonly Area[]])[] = [
  [/^(src|hack|console|test\/support)\/.*\.test\.ts$/, []],
  [/^README\.md$/, ['chart']],
  [/^test\/simulation\/kubernetes\//, ['lab']],
  [/^test\/simulation\/data\//, ['mover', 'store']],
  [/^test\/simulation\//, []],
  [/^hack\/kind\/.*(down|confine|lib)\.sh$/, ['lab']],
  [/^(test\/(bench|databases|faults|kind|precision)|hack\/(kind|test))\/|^[A-Z]+\.md$/, []],
  // These areas execute commands and manifests from the docs.
  [/^docs\//, ['api', 'chart', 'monitoring']],
  [/^(src\/|test\/)?console\//, ['console', 'chart']],
  [/^src\/cli\/(emergency|recover)\//, ['emergency']],
  [/^src\/(cli|domain\/(overview|liveness))\//, ['cli', 'console']],
  [/^src\/(domain|system|recovery)\/dns\//, ['dns', 'failover', 'moves']],
  [/^src\/(domain|recovery)\/dr-test\//, ['dr-test', 'platforms']],
  [/^src\/(reporting\/(report|notify)|domain\/notify|controllers\/notifications)\//, ['cli', 'failover']],
  [/^src\/(domain|recovery)\/fencing\//, ['moves', 'gitops']],
  [/^src\/(domain|replication)\/(replicators|cloudnative-pg)\//, ['replicators']],
  [/^src\/recovery\/gitops\//, ['gitops']],
  [/^src\/(system\/probes|domain\/health|controllers\/region-health)\//, ['health', 'failover']],
  [/^src\/reporting\/metrics\//, ['monitoring', 'failover']],
  [/^src\/system\/store\//, ['store', 's3-servers', 'points', 'execution', 'velero']],
  [/^src\/(domain|replication\/restore)\/standby\//, ['standby', 'moves']],
  [
    /^src\/(mover-pod|(domain|replication\/volumes)\/mover)\//,
    ['mover', 'platforms', 'replicators', 'emergency'],
  ],
  [
    /^src\/(domain|replication)\/volumes\//,
    ['volumes', 'mover', 'dr-test', 'moves', 'points', 'standby', 'velero'],
  ],
  [/^src\/replication\/velero\//, ['velero', 'moves']],
  [/^src\/replication\/hooks\//, ['hooks', 'velero']],
];

const ownAreas = (path: string): readonly Area[] | undefined => {
  const area = path.endsWith('.test.ts') ? areaOf(path) : undefined;
  return area === undefined ? AREAS_BY_PATH.find(([pattern]) => pattern.test(path))?.[1] : [area];
};

const isTestHelper = (path: string): boolean =>
  /^(test\/(e2e|support|monitoring)|hack\/harness)\//.test(path);

/**
 * The areas to run after these files changed: their own, and those of the tests and features that import them.
 * Shared code selects all areas if it changed itself, and so does a helper that nothing imports, such as a setup file.
 */
export function affectedAreas(paths: readonly string[], importers: Importers): readonly Area[] {
  const importersOf = (path: string): readonly string[] => importers.get(path) ?? [];
  // In the product, only direct importers count, because its wiring connects every file with every other.
  const reached = new Set([
    ...paths,
    ...paths.flatMap(importersOf).filter((path) => ownAreas(path) !== undefined || isTestHelper(path)),
  ]);
  for (const path of reached)
    if (/^(test|hack)\//.test(path)) for (const importer of importersOf(path)) reached.add(importer);
  const affected = new Set(
    [...reached].flatMap(
      (path) => ownAreas(path) ?? (isTestHelper(path) && importers.has(path) ? [] : AREAS),
    ),
  );
  return AREAS.filter((area) => affected.has(area));
}

/** Which of the simulator's regressions to run. */
export type Regressions = 'all' | 'sample';

/** The simulator runs the whole product. */
export const affectedRegressions = (paths: readonly string[]): Regressions =>
  paths.some(
    (path) => /^(src\/|test\/simulation\/|package-lock)/.test(path) && !/\.(test\.ts|md)$/.test(path),
  )
    ? 'all'
    : 'sample';

/** Parses names separated by commas or spaces. @returns undefined if there is none, or one is unknown */
export function parseAreas(text: string): readonly Area[] | undefined {
  const names = new Set(text.split(/[\s,]+/).filter((name) => name !== ''));
  const areas = AREAS.filter((area) => names.has(area));
  return areas.length > 0 && areas.length === names.size ? areas : undefined;
}
