/**
 * Takes the README's screenshot of the console from sample data. It needs Chromium, but no cluster.
 *
 *     node test/console/screenshot.ts [FILE]    # default: docs/figures/console.png
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { bundleConsole } from '../../hack/bundle.ts';
import { closable } from '../support/moves.ts';
import { openBrowser, openPage } from './browser.ts';
import { execution } from './sample-executions.ts';
import { graphStatusOf, shopGraph } from './sample-graph.ts';
import { ago } from './sample-object.ts';
import { quiet, scenario } from './samples.ts';
import { serveCluster } from './server.ts';

const [file = join(import.meta.dirname, '../../docs/figures/console.png')] = process.argv.slice(2);
const DAY = 86_400;

/** Ages in seconds, newest first. */
const recoveryPoints = [74, 210, 340, 490, 620, 870, 1000, 1140, 1280].map((age, i) => ({
  name: `dr-shop-${100 - i}`,
  sequence: 100 - i,
  capturedAt: ago(age),
  verifiedAt: ago(age - 8),
  objects: 53,
  bytes: 41_000_000,
  digest: 'sha256:00',
}));

/** Recovery times in seconds of weekly DR tests, newest first. */
const drexecutions = [41, 47, 39, 68, 44, 52].map((seconds, i) =>
  execution(
    `shop-test-${i + 1}`,
    { scenario: 'shop', kind: 'Test' },
    {
      phase: 'Succeeded',
      report: {
        achievedRpoMillis: 16_000,
        achievedRtoMillis: seconds * 1000,
        lost: '16s',
        took: `${seconds}s`,
        objectsRestored: 53,
        warnings: [],
      },
    },
    ago(DAY + i * 7 * DAY),
  ),
);

const shop = scenario('shop', {
  spec: { objectives: { rpo: '5m', rto: '2m' } },
  status: { recoveryPoint: recoveryPoints[0], recoveryPoints, graph: graphStatusOf(shopGraph) },
  conditions: [closable],
});

const pages = await mkdtemp(join(tmpdir(), 'antipode-console-'));
const cluster = await serveCluster(pages, { ...quiet, drscenarios: [shop], drexecutions });
try {
  await bundleConsole(pages);
  const browser = await openBrowser();
  try {
    const { page } = await openPage(browser, `${cluster.url}#/scenario/dr/shop`, {
      width: 1280,
      height: 900,
      theme: 'light',
    });
    await page.waitForSelector('button[aria-disabled=false]:text-is("Run DR test")');
    await page.screenshot({ path: file });
  } finally {
    await browser.close();
  }
} finally {
  cluster.close();
  await rm(pages, { recursive: true });
}
