/** Follows the quick start with each npm installation of the CLI, in a folder outside the checkout. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { bash } from '../../hack/kind/bash.ts';
import { s3Endpoint, shopIn } from '../../hack/kind/clusters.ts';
import { follow } from '../../hack/kind/follow.ts';
import { IMAGE } from './earlier.ts';
import { loseRegion, makeSite, type Site } from './site.ts';

let site: Site;
let cwd: string;

beforeEach(async () => {
  cwd = await mkdtemp(join(tmpdir(), 'antipode-package-'));
  site = await makeSite('apart');
  await site.follow('quick-start', '1');
}, 3_600_000);

afterEach(async () => {
  await site?.remove();
  await rm(cwd, { recursive: true, force: true });
}, 300_000);

test.for([
  // A release's CLI names its own image.
  { name: 'the release', source: './dist/release/antipode-*-npm.tgz', image: '' },
  { name: 'a Git URL', source: '--install-links "git+file://$PWD"', image: `--image ${IMAGE}` },
])(
  'the CLI from $name installs Antipode and fails over',
  { timeout: 1_800_000 },
  async ({ source, image }) => {
    // Commands find the CLI in dist/bin of their folder.
    await site.run(`npm install --global --prefix '${cwd}/dist' ${source} && cp -r docs '${cwd}'`);
    expect(await bash('realpath "$(command -v kubectl-dr)"', { cwd })).toContain(cwd);
    const reader = { cwd, shop: await shopIn('eu-west'), s3: await s3Endpoint(), say: console.log };
    const section = (heading: string) =>
      follow(reader, 'quick-start', heading, (text) => text.replace(`--image ${IMAGE}`, image));

    await section('2');
    await section('3');
    const { first } = await loseRegion(site, () => section('5'));

    expect(first).toBe(10_000);
  },
);
