/** A failover with pre-filled volumes or repositories that have lost data. */
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { apply } from '../support/antipode.ts';
import { type MoverWorld, moverWorld, pathOf, stagingIn } from './support.ts';
import { listTree, writeTree } from './tree.ts';

const APP = 'handover';
const SKIP = 'antipode.dev/compared=skip';
const trees = new Map<string, string>();
let lab: Lab;
let world: MoverWorld;

const stagedName = async (claim: string) =>
  (await stagingIn(lab.recovery)).map(({ metadata }) => metadata.name).find((name) => name.includes(claim)) ??
  '';

beforeAll(async () => {
  lab = await getLab();
  await addOnPrograms(['restic']);
  world = await moverWorld(lab, APP, []);
  for (const name of ['emptied', 'last-copy', 'intact']) {
    await apply(lab.source, [aClaim({ namespace: APP, name }, { storageClass: 'standard' })]);
    const files = await pathOf(lab.source, APP, name);
    writeTree(files);
    trees.set(name, listTree(files));
  }
  await world.protect({}, { objectives: { rpo: '1h', rto: '10m' } });
  await world.untilCurrent();
}, ADD_ON_TIMEOUT_MS);
afterAll(() => world?.end());

test('an emptied volume is repaired, an intact one needs no repository, and one of an earlier release can be used unchecked', async () => {
  const emptied = await pathOf(lab.recovery, 'antipode-data', await stagedName('emptied'));
  execFileSync('find', [emptied, '-mindepth', '1', '-delete']);
  const repositories = join(world.s3.directory, APP, 'antipode/volumes', `${world.key.namespace}.${APP}`);
  rmSync(join(repositories, `${APP}.last-copy`, 'index'), { recursive: true });
  rmSync(join(repositories, `${APP}.intact`), { recursive: true });
  const staged = await stagedName('last-copy');
  await lab.recovery.kubectl(['-n', 'antipode-data', 'annotate', 'pvc', staged, 'antipode.dev/read-back-']);

  await world.start('fire', { kind: 'Failover' });
  await world.untilExecution('fire', ({ steps = [] }) =>
    steps.some(
      ({ message = '' }) =>
        message.includes('repository is damaged') && message.includes(`${staged} ${SKIP}`),
    ),
  );
  await lab.recovery.kubectl(['-n', 'antipode-data', 'annotate', '--overwrite', 'pvc', staged, SKIP]);
  const { phase, report } = await world.untilExecution('fire');

  expect(phase).toBe('Succeeded');
  expect(report?.warnings?.filter((warning) => warning.includes('not compared'))).toEqual([
    expect.stringContaining('last-copy'),
  ]);
  for (const [name, tree] of trees) expect(listTree(await pathOf(lab.recovery, APP, name))).toBe(tree);
});
