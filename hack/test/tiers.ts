/** Which test files each command runs. `CONTRIBUTING.md` explains the tiers. Pure. */
import { dirname } from 'node:path';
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

/**
 * The areas that exercise a folder of `src` through a running program, which no import shows. The innermost listed
 * folder decides. What every feature uses is not listed, such as `api`, `domain/base` and `system/runtime`.
 */
export const AREAS_BY_FOLDERS: readonly (readonly [folders: string, areas: readonly Area[]])[] = [
  ['cli domain/views/overview domain/executions/liveness', ['cli', 'console']],
  ['cli/emergency cli/recover', ['emergency']],
  ['cli/install cli/region', ['cli', 'chart']],
  ['console-server', ['console', 'chart']],
  ['operator/empty-dir', ['chart']],
  [
    'reporting/report system/signing reporting/notify domain/views/notify controllers/notifications',
    ['cli', 'failover'],
  ],
  ['reporting/metrics', ['monitoring', 'failover']],
  ['system/kube', ['kube', 'access', 'engine', 'failover', 'health', 'hooks']],
  ['system/memory', ['engine', 'failover']],
  ['system/store', ['store', 's3-servers', 'points', 'execution', 'velero']],
  ['domain/records/access', ['access', 'chart']],
  // Capture and restore.
  ['domain/graph domain/data/transforms', ['engine', 'failover', 'feasibility', 'velero']],
  ['replication/objects replication/source', ['engine', 'failover', 'moves', 'velero']],
  [
    'replication/capture controllers/dr-scenario/capture',
    ['engine', 'failover', 'hooks', 'mover', 'points', 'volumes'],
  ],
  [
    'replication/restore',
    ['engine', 'dr-test', 'failover', 'feasibility', 'gitops', 'moves', 'points', 'volumes'],
  ],
  ['replication/hooks', ['hooks', 'velero']],
  ['replication/velero', ['velero', 'moves']],
  ['domain/graph/readiness domain/data/readiness-baseline', ['readiness', 'dr-test', 'failover']],
  ['domain/graph/gitops recovery/gitops', ['gitops']],
  ['domain/graph/dns system/dns recovery/dns controllers/dr-scenario/dns', ['dns', 'failover', 'moves']],
  ['domain/data/standby replication/restore/standby controllers/dr-scenario/standby', ['standby', 'moves']],
  // Points and data.
  [
    'domain/objects/point-format domain/data/points domain/executions/deletion replication/points controllers/recovery-point controllers/dr-scenario/points',
    ['points', 'emergency', 'engine', 'mover', 'store', 'velero'],
  ],
  ['replication/inspect recovery/pvc-restore', ['mover', 'points']],
  [
    'domain/data domain/graph/operators',
    ['engine', 'dr-test', 'failover', 'feasibility', 'moves', 'readiness'],
  ],
  [
    'domain/data/databases domain/data/startup replication/databases recovery/startup',
    ['dr-test', 'failover', 'hooks', 'mover'],
  ],
  [
    'domain/data/volumes domain/graph/kubevirt replication/volumes controllers/dr-scenario/volumes',
    ['volumes', 'mover', 'dr-test', 'moves', 'points', 'standby', 'velero'],
  ],
  [
    'mover-pod domain/data/mover replication/volumes/mover recovery/refill',
    ['mover', 'platforms', 'replicators', 'emergency'],
  ],
  [
    'domain/data/replicators domain/data/cloudnative-pg replication/replicators controllers/dr-scenario/replicators',
    ['replicators'],
  ],
  // Scenarios and executions.
  [
    'domain/records/scenario domain/executions/protection controllers/dr-scenario',
    ['cli', 'execution', 'failover', 'feasibility', 'moves', 'mover', 'points', 'region'],
  ],
  [
    'domain/records/journal domain/executions controllers/dr-execution',
    [
      'execution',
      'dns',
      'dr-test',
      'emergency',
      'failover',
      'gitops',
      'hooks',
      'mover',
      'moves',
      'points',
      'readiness',
      'region',
      'replicators',
      'standby',
    ],
  ],
  ['system/probes domain/executions/health controllers/region-health', ['health', 'failover']],
  [
    'domain/executions/feasibility domain/data/platform controllers/preflight controllers/dr-scenario/feasibility',
    ['feasibility', 'moves', 'platforms'],
  ],
  ['domain/executions/fencing recovery/fencing controllers/dr-scenario/fencing', ['moves', 'gitops']],
  ['domain/executions/dr-test recovery/dr-test', ['dr-test', 'platforms']],
  [
    'domain/views domain/executions/failover-queue controllers/failover-queue controllers/dr-policy',
    ['region', 'cli', 'console', 'failover'],
  ],
];

const AREAS_OF_FOLDER = new Map(
  AREAS_BY_FOLDERS.flatMap(([folders, areas]) =>
    folders.split(' ').map((folder) => [`src/${folder}`, areas]),
  ),
);

const areasOfFolder = (folder: string): readonly Area[] | undefined =>
  folder === '.' ? undefined : (AREAS_OF_FOLDER.get(folder) ?? areasOfFolder(dirname(folder)));

/** The same for other paths. The first match decides. */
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
  [/^(test\/)?console\//, ['console', 'chart']],
];

const ownAreas = (path: string): readonly Area[] | undefined => {
  const area = path.endsWith('.test.ts') ? areaOf(path) : undefined;
  if (area !== undefined) return [area];
  return AREAS_BY_PATH.find(([pattern]) => pattern.test(path))?.[1] ?? areasOfFolder(dirname(path));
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
