/**
 * Measures the console's overview with many scenarios in Chromium. It reports the browser's utilisation and longest
 * task while the page is idle, during searching and scrolling, and while the cluster changes.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { Page } from 'playwright-core';
import { bundleConsole } from '../../hack/bundle.ts';
import type { KubeObject } from '../../src/api/object.ts';
import { openBrowser } from '../console/browser.ts';
import { ago, object } from '../console/sample-object.ts';
import { lostRegion, region, scenario } from '../console/samples.ts';
import { serveCluster } from '../console/server.ts';

const { values } = parseArgs({
  options: { scenarios: { type: 'string', default: '200' }, lost: { type: 'boolean', default: false } },
});
const COUNT = Number(values.scenarios);
const nameOf = (i: number): string => `app-${i}`;

const pointsOf = (i: number) =>
  Array.from({ length: 20 }, (_, n) => ({
    name: `dr-${nameOf(i)}-${n}`,
    capturedAt: ago(30 + n * 240),
    verifiedAt: ago(28 + n * 240),
    objects: 53,
    bytes: 41_000_000,
    digest: 'sha256:00',
    claims: 2,
    claimsWithData: 2,
  }));

function anApplication(i: number): KubeObject {
  const points = pointsOf(i);
  const status = {
    recoveryPoint: points[0],
    recoveryPoints: points,
    lastExecution: { name: `${nameOf(i)}-test-0`, kind: 'Test', phase: 'Succeeded' },
  };
  return scenario(nameOf(i), { status });
}

const executionsOf = (i: number): readonly KubeObject[] =>
  Array.from({ length: 10 }, (_, n) =>
    object(
      'DRExecution',
      `${nameOf(i)}-test-${n}`,
      { scenario: nameOf(i), kind: 'Test', reason: 'verification.every is 24h' },
      {
        phase: 'Succeeded',
        steps: Array.from({ length: 20 }, (__, s) => ({
          id: `restore/Deployment.apps/${nameOf(i)}/web-${s}`,
          kind: 'Restore',
          phase: 'Succeeded',
          startedAt: ago(90_000 + n),
          finishedAt: ago(89_000 + n),
        })),
      },
      ago(86_400 * (n + 1)),
    ),
  );

const pages = mkdtempSync(join(tmpdir(), 'antipode-console-'));
await bundleConsole(pages);
const all = Array.from({ length: COUNT }, (_, i) => i);
const cluster = await serveCluster(pages, {
  regionhealths: [values.lost ? lostRegion('eu-west') : region('eu-west'), region('eu-north')],
  drscenarios: all.map(anApplication),
  drexecutions: all.flatMap(executionsOf),
  recoverypoints: all.flatMap((i) =>
    pointsOf(i).map(({ name }) => object('RecoveryPoint', name, { scenario: nameOf(i) }, {})),
  ),
});
const browser = await openBrowser();

interface Trace {
  readonly traceEvents: readonly {
    readonly name: string;
    readonly tid: number;
    readonly pid: number;
    readonly tdur?: number;
    readonly args: { readonly name?: string };
  }[];
}

/**
 * Returns the CPU time of each task on the page's main thread, in milliseconds. Unlike elapsed time, it does not depend
 * on other load on the machine.
 */
async function tasksOf(page: Page, act: () => Promise<unknown>) {
  await browser.startTracing(page, { categories: ['toplevel', '__metadata'] });
  const from = performance.now();
  await act();
  const took = performance.now() - from;
  const { traceEvents } = JSON.parse((await browser.stopTracing()).toString('utf8')) as Trace;
  const mains = traceEvents.filter(({ args }) => args.name === 'CrRendererMain');
  const tasks = traceEvents.flatMap(({ name, pid, tid, tdur = 0 }) =>
    name === 'ThreadControllerImpl::RunTask' && mains.some((main) => main.pid === pid && main.tid === tid)
      ? [tdur / 1000]
      : [],
  );
  return { tasks, took };
}

async function during(label: string, page: Page, act: () => Promise<unknown>): Promise<void> {
  const { tasks, took } = await tasksOf(page, act);
  const busy = tasks.reduce((sum, one) => sum + one, 0);
  const long = tasks.filter((one) => one > 50).length;
  console.log(
    `${label.padEnd(26)} busy ${((busy / took) * 100).toFixed(1).padStart(4)} %, ${busy.toFixed(0).padStart(4)} ms  longest task ${Math.max(
      0,
      ...tasks,
    )
      .toFixed(0)
      .padStart(4)} ms, ${long} over 50 ms`,
  );
}

const page = await browser.newPage({ viewport: { width: 1600, height: 1000 } });
const began = performance.now();
page.setDefaultTimeout(120000);
await during('loading', page, async () => {
  await page.goto(cluster.url);
  await page.waitForSelector('h1:not(:text("Reading the cluster"))');
});
console.log(`${COUNT} scenarios, shown after ${Math.round(performance.now() - began)} ms`);
await sleep(1000);

const search = page.locator('input[type=search]');
await during('idle', page, () => sleep(5000));
await during('typing', page, async () => {
  await search.focus();
  for (const letter of 'app-12') await page.keyboard.type(letter, { delay: 150 });
  for (let i = 0; i < 5; i++) await page.keyboard.press('Backspace', { delay: 150 });
});
const more = page.getByRole('button', { name: /^Show \d+ more$/ });
if ((await more.count()) > 0) await more.first().click();
await during('200 shown, idle', page, () => sleep(5000));
await during('200 shown, scrolling', page, async () => {
  await page.mouse.move(700, 600);
  for (let i = 0; i < 40; i++) {
    await page.mouse.wheel(0, 400);
    await sleep(50);
  }
});
await during('200 shown, 20 changes/s', page, async () => {
  for (let i = 0; i < 100; i++) {
    cluster.put('drscenarios', anApplication((i * 7) % COUNT));
    await sleep(50);
  }
});
if (values.lost) {
  await page.getByRole('link', { name: /^Fail over \S+…$/ }).click();
  await page.getByRole('button', { name: 'Fail over…' }).click();
  await page.getByLabel('Reason').focus();
  await during('typing into the dialog', page, () =>
    page.keyboard.type(' and will not be back', { delay: 150 }),
  );
}
await browser.close();
cluster.close();
rmSync(pages, { recursive: true });
