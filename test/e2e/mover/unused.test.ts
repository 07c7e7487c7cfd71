/** PVCs that no Pod uses: with only a socket, on nodes that take no Pods, and after their scenario is deleted. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { apply } from '../support/antipode.ts';
import { type MoverWorld, moverWorld, pathOf, stagingIn } from './support.ts';

const APP = 'unused';
let lab: Lab;
let world: MoverWorld;

beforeAll(async () => {
  lab = await getLab();
  await addOnPrograms(['restic']);
  world = await moverWorld(lab, APP, []);
  await apply(lab.source, [
    aClaim({ namespace: APP, name: 'direct' }, { storageClass: 'standard' }),
    aClaim({ namespace: APP, name: 'cloned' }),
  ]);
}, ADD_ON_TIMEOUT_MS);
afterAll(() => world?.end());

test('PVCs are copied while all nodes are cordoned and tainted, also one with only a socket', async () => {
  const listen = "net.createServer().listen('socket', () => process.exit())";
  execFileSync(process.execPath, ['-e', listen], { cwd: await pathOf(lab.source, APP, 'direct') });
  writeFileSync(join(await pathOf(lab.source, APP, 'cloned'), 'file'), randomBytes(1000));
  const nodes = (await lab.source.kubectl(['get', 'nodes', '-o', 'name'])).trim().split('\n');
  onTestFinished(async () => {
    await lab.source.kubectl(['uncordon', ...nodes]);
    await lab.source.kubectl(['taint', 'nodes', '--all', 'maintenance-']);
  });
  await lab.source.kubectl(['cordon', ...nodes]);
  await lab.source.kubectl(['taint', 'nodes', '--all', 'maintenance:NoSchedule']);

  await world.protect({}, { objectives: { rpo: '30s', rto: '10m' } });

  expect((await world.untilCurrent()).data).toBe('2/2');
});

test('a scenario that is deleted during a copy, while the operator dies, leaves only its pre-filled volumes', async () => {
  const inSource = (kinds: string) =>
    lab.source.kubectl([
      'get',
      kinds,
      '-A',
      '-o',
      'name',
      '-l',
      `antipode.dev/scenario=${world.key.namespace}.${APP}`,
    ]);
  await apply(lab.source, [aClaim({ namespace: APP, name: 'late' })]);
  await waitFor(
    { what: 'a copy', seconds: 120, every: 50 },
    async () => (await inSource('pods')) || undefined,
  );

  await Promise.all([
    world.antipode.killAndRestart(),
    lab.objective.kubectl(['-n', world.key.namespace, 'delete', 'drscenario', APP]),
  ]);

  await waitFor(
    { what: 'the cleanup', seconds: 300 },
    async () => (await inSource('pods,pvc,pv,volumesnapshots,volumesnapshotcontents')) === '' || undefined,
  );
  const kept = await stagingIn(lab.recovery);
  expect(kept.length).toBeGreaterThanOrEqual(2);
  await waitFor({ what: 'an Event that names them', seconds: 300 }, async () => {
    const events = await lab.objective.kubectl([
      'get',
      'events',
      '-A',
      '--field-selector=reason=VolumesKept',
    ]);
    return kept.every(({ metadata }) => events.includes(metadata.name)) || undefined;
  });
});
