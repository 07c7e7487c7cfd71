/**
 * `make bench NAME=commands [ARGS=500]`: how long a user waits for each command and each page of the console, with that
 * many scenarios on the lab. Exits with 1 if a limit is exceeded.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import { bundle } from '../../hack/bundle.ts';
import { addOnPrograms } from '../../hack/harness/add-on.ts';
import { aClaim } from '../../hack/harness/csi-claims.ts';
import { runCli } from '../../hack/harness/mover.ts';
import { startLab } from '../../hack/lab/lab.ts';
import type { Lab } from '../../hack/lab/types.ts';
import { openBrowser } from '../console/browser.ts';
import { openConsole } from '../e2e/console/open-console.ts';
import { anApp, moverWorld, pathOf } from '../e2e/mover/support.ts';
import { estateOn, TEAM } from '../e2e/region/estate.ts';
import { apply } from '../e2e/support/antipode.ts';
import { median, secondsOf } from './data-cycle.ts';
import { type Figure, print, withinLimits } from './figures.ts';

const APP = 'scans';
const [PVC, NAMESPACE] = [`${APP}/files`, `${APP}-dr`];
const ROUNDS = 3;
const READ_LIMIT_SECONDS = 3;
const count = z.coerce
  .number()
  .int()
  .min(3)
  .parse(process.argv[2] ?? 5);

async function figureOf(what: string, work: () => Promise<unknown>, limit?: number): Promise<Figure> {
  const times: number[] = [];
  while (times.length < ROUNDS) times.push(await secondsOf(work));
  return { what, value: median(times), unit: 's', ...(limit && { limit }) };
}

/** The lab has no operator Pod, so `doctor` finds problems, and exits with 1 after its report. */
const reported = (error: unknown): string =>
  z.object({ code: z.literal(1), stdout: z.string().min(1) }).parse(error).stdout;

async function measureCommands(lab: Lab): Promise<readonly Figure[]> {
  const dr = (line: string) => runCli(lab, ...line.split(' '), '-n', NAMESPACE);
  const figures: Figure[] = [];
  const reads = ['status -A', `status ${APP}`, `region status ${lab.source.name} -A`, `points ${APP}`];
  for (const line of [...reads, `graph ${APP}`, `diff ${APP}`, `files ${APP} ${PVC} 2026`])
    figures.push(await figureOf(line, () => dr(line), READ_LIMIT_SECONDS));
  figures.push(await figureOf('doctor', () => runCli(lab, 'doctor').catch(reported)));
  const restores = [`ConfigMap/${APP}/settings`, `pvc/${PVC} --path 2026/7`];
  for (const line of [`capture ${APP}`, ...restores.map((what) => `restore ${APP} ${what}`), `test ${APP}`])
    figures.push(await figureOf(line, () => dr(line)));
  return figures;
}

/** Each page is loaded anew, until it has its heading. */
async function measurePages(lab: Lab): Promise<readonly Figure[]> {
  await using browser = await openBrowser();
  const opened = await openConsole(browser, await lab.objective.linkedKubeconfig());
  const { page } = opened;
  try {
    const figures: Figure[] = [];
    for (const path of ['', `region/${lab.source.name}`, `scenario/${TEAM}/app-0`]) {
      await page.goto(`${new URL(page.url()).origin}/#/${path}`);
      const load = () => page.reload().then(() => page.waitForSelector('h1:not(:text("Reading"))'));
      figures.push(await figureOf(`console: /${path}`, load, READ_LIMIT_SECONDS));
    }
    return figures;
  } finally {
    await opened.close();
  }
}

/** One scenario has a PVC with 1,000 files, and a policy makes the others. */
async function measure(lab: Lab): Promise<readonly Figure[]> {
  const world = await moverWorld(lab, APP, ['bothWays=true', 'recovery.tests=true']);
  try {
    const metadata = { namespace: APP, name: 'settings' };
    await apply(lab.source, [
      aClaim({ namespace: APP, name: 'files' }, { storageClass: 'standard' }),
      anApp(APP, 'web', ['files']),
      { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { theme: 'dark' } },
    ]);
    const folder = join(await pathOf(lab.source, APP, 'files'), '2026');
    mkdirSync(folder);
    for (let file = 0; file < 1000; file += 1) writeFileSync(join(folder, `${file}`), crypto.randomUUID());
    const estate = estateOn(lab, count - 1, world.store);
    await estate.protect();
    await estate.untilProtectedIn(lab.source);
    await world.protect({ mover: { allowLiveCopy: [PVC] } }, { objectives: { rpo: '1h', rto: '10m' } });
    await world.untilProtectedIn(lab.source);
    return [...(await measureCommands(lab)), ...(await measurePages(lab))];
  } finally {
    await world.antipode.operator().stop();
  }
}

const [program] = await Promise.all([addOnPrograms(['restic']), bundle()]);
// The operator lists files with restic, which its image contains.
process.env['PATH'] = `${dirname(program('restic'))}:${process.env['PATH']}`;
const lab = await startLab({ progress: (line) => console.log(line) });
try {
  const figures = await measure(lab);
  print(figures);
  process.exitCode = withinLimits(figures) ? 0 : 1;
} finally {
  await lab.stop();
}
