/**
 * The runner behind `make test`, `test-e2e`, `test-changed` and `test-all`. Stages run in order of cost. A
 * failure does not hide the other cheap stages, but it cancels the expensive ones.
 */
import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { NO_CHROMIUM, provideChromium } from '../harness/chromium.ts';
import { BINARY_NAMES, type BinaryName } from '../lab/binaries.ts';
import { type Outcome, runTool, runVitest } from './commands.ts';
import { readImporters } from './importers.ts';
import { type FileResult, summarize } from './report.ts';
import {
  AREAS,
  type Area,
  affectedAreas,
  affectedRegressions,
  CORE_CONSOLE_FILES,
  CORE_FILES,
  CORE_PROGRAMS,
  folderOf,
  parseAreas,
  type Regressions,
} from './tiers.ts';

interface Stage {
  readonly name: string;
  readonly run: () => Promise<Outcome>;
  readonly expensive?: boolean;
}

interface Plan {
  readonly stages: readonly Stage[];
  /** The areas that run in full. */
  readonly areas: readonly Area[];
}

class UsageError extends Error {
  override readonly name = 'UsageError';
}

const tool = (name: string, ...command: readonly string[]): Stage => ({
  name,
  run: async () => ({ ok: await runTool(command), files: [] }),
});

const tests = (project: string, paths: readonly string[] = []): Stage => ({
  name: `${project} tests`,
  run: () => runVitest(project, ['--project', project, ...paths]),
  expensive: project !== 'unit',
});

const programs = (names: readonly BinaryName[]): Stage => ({
  ...tool('lab programs', 'node', 'hack/lab/build-binaries.ts', ...names),
  expensive: true,
});

const CORE_CONSOLE = tests('console', CORE_CONSOLE_FILES);
const CORE_ON_OLDEST: Stage = {
  name: 'e2e tests on the oldest Kubernetes',
  run: () =>
    runVitest('e2e-oldest', ['--project', 'e2e', ...CORE_FILES], { ANTIPODE_LAB_KUBERNETES: 'oldest' }),
  expensive: true,
};
/** They need root on Debian, unlike every other stage. */
const DATABASES = process.env['ANTIPODE_TEST_DATABASES'] === 'off' ? [] : [tests('databases')];
const WITHOUT_CLUSTERS: readonly Stage[] = [
  tool('types', 'tsc', '--noEmit'),
  tool('console types', 'tsc', '--noEmit', '--project', 'console'),
  tool('lint', 'oxlint', '--type-aware', '--deny-warnings'),
  tool('lint for I/O', 'oxlint', '-c', '.oxlintrc.outside.json', 'src'),
  tool('format', 'biome', 'check', '.'),
  tool('unused code', 'knip'),
  tool('generated CRDs', 'node', 'hack/generate-crds.ts', '--check'),
  tool('generated docs', 'node', 'hack/generate-docs.ts', '--check'),
  tests('unit'),
];

const simulation = (regressions: Regressions): Stage => ({
  name: 'simulation',
  run: async () => ({
    ok: await runTool(
      ['node', 'test/simulation/main.ts', 'core'],
      regressions === 'all' ? { STEPS: 'all' } : {},
    ),
    files: [],
  }),
  expensive: true,
});

/** A test builds the add-ons that it needs and that are not cached yet. */
function endToEnd(areas: readonly Area[], files: readonly string[] = []): readonly Stage[] {
  const paths = [...files, ...areas.filter((area) => area !== 'monitoring').map(folderOf)];
  return [
    ...(areas.includes('console') ? [tests('console')] : []),
    ...(areas.includes('monitoring') ? [tests('monitoring')] : []),
    ...(paths.length > 0 ? [tests('e2e', paths)] : []),
  ];
}

const coreAnd = (areas: readonly Area[], regressions: Regressions): Plan => ({
  stages: [
    ...WITHOUT_CLUSTERS,
    simulation(regressions),
    ...(areas.includes('console') ? [] : [CORE_CONSOLE]),
    programs(areas.length === AREAS.length ? BINARY_NAMES : CORE_PROGRAMS),
    ...endToEnd(areas, CORE_FILES),
  ],
  areas,
});

function planFor(tier: string, argument: string): Plan {
  if (tier === 'core') return coreAnd([], 'sample');
  if (tier === 'all')
    return { stages: [...coreAnd(AREAS, 'all').stages, CORE_ON_OLDEST, ...DATABASES], areas: AREAS };
  if (tier === 'changed') {
    const paths = changedSince(argument);
    return coreAnd(affectedAreas(paths, readImporters()), affectedRegressions(paths));
  }
  const areas = parseAreas(argument);
  if (areas === undefined)
    throw new UsageError(`AREA="${argument}" is not valid. Set it to one or more of: ${AREAS.join(', ')}`);
  return { stages: endToEnd(areas), areas };
}

/** Includes uncommitted and untracked files. */
function changedSince(base: string): readonly string[] {
  return [
    ['diff', '-z', '--name-only', '--no-renames', '--merge-base', base, '--'],
    ['ls-files', '-z', '--others', '--exclude-standard'],
  ].flatMap((args) => {
    const { status, stdout, stderr } = spawnSync('git', args, { encoding: 'utf8' });
    if (status !== 0)
      throw new UsageError(`Cannot compare with BASE="${base}". Set it to a branch or commit.\n${stderr}`);
    return stdout.split('\0').filter((path) => path !== '');
  });
}

const secondsSince = (start: number): string => `${((performance.now() - start) / 1000).toFixed(0)} s`;

async function execute({ stages, areas }: Plan): Promise<boolean> {
  if ((stages.includes(CORE_CONSOLE) || areas.includes('console')) && !provideChromium(process.env))
    throw new UsageError(NO_CHROMIUM);
  const failed: string[] = [];
  const files: FileResult[] = [];
  for (const { name, run, expensive } of stages) {
    if (expensive === true && failed.length > 0) {
      console.log(`\n== ${name}: not run, because ${failed.join(', ')} failed`);
      continue;
    }
    console.log(`\n== ${name}`);
    const start = performance.now();
    const outcome = await run();
    console.log(`== ${name}: ${outcome.ok ? 'ok' : 'FAILED'} in ${secondsSince(start)}`);
    files.push(...outcome.files);
    if (!outcome.ok) failed.push(name);
  }
  const seed = process.env['SEED'];
  const omitted = AREAS.filter((area) => !areas.includes(area));
  console.log(
    summarize(files, [
      ...(omitted.length > 0
        ? [`Areas not run in full (make test-e2e AREA=...): ${omitted.join(', ')}`]
        : []),
      ...(failed.length > 0 ? [`Failed stages: ${failed.join(', ')}`] : []),
      ...(seed === undefined ? [] : [`Repeat this run with SEED=${seed}`]),
      `Took ${secondsSince(0)}`,
    ]),
  );
  return failed.length === 0;
}

const [command = 'core', value = ''] = process.argv.slice(2);
if (command === 'all') {
  process.env['SEED'] ??= String(randomInt(2 ** 31));
  // Most of its files wait for timeouts and intervals, so two labs leave two cores partly idle.
  process.env['ANTIPODE_E2E_LABS'] ??= '3';
  process.env['ANTIPODE_MOVER_HISTORIES'] ??= '60';
}
try {
  process.exitCode = (await execute(planFor(command, value))) ? 0 : 1;
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  console.error(error.message);
  process.exitCode = 2;
}
