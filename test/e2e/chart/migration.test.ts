/** The chart keeps a Pod of 0.5.0 until its emptyDir is copied, and grants pods/exec only while that can be needed. */
import { join } from 'node:path';
import { loadAll } from 'js-yaml';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Lab } from '../../../hack/lab/types.ts';
import { arrayAt, at } from '../../../src/api/fields.ts';
import { parseOptions } from '../../../src/operator/options.ts';
import { RELEASED } from '../../support/released.ts';
import { getLab } from '../lab.ts';
import { CHART, RELEASE, render } from './helm.ts';
import { helmOn, OPERATOR, removeReleases } from './releases.ts';

const CLAIM = 'store.existingClaim=points';
let lab: Lab;

beforeAll(async () => {
  lab = await getLab();
  await removeReleases(lab);
});
afterAll(() => removeReleases(lab));

/** @returns the options of each Deployment's init container, whether its old Pods stay, and the permission */
function migrationIn(manifests: string) {
  const deployments = loadAll(manifests).filter((object) => at(object, 'kind') === 'Deployment');
  return {
    options: deployments
      .flatMap((one) => arrayAt(one, 'spec', 'template', 'spec', 'initContainers'))
      .map((container) => at(parseOptions(arrayAt(container, 'args').map(String)), 'options')),
    keepsOldPods: deployments.every(
      (one) => at(one, 'spec', 'strategy', 'rollingUpdate', 'maxUnavailable') === 0,
    ),
    mayExec: loadAll(manifests).some((one) => at(one, 'metadata', 'name') === `${OPERATOR}-migration`),
  };
}
const NONE = { options: [], keepsOldPods: false, mayExec: false };

test('rendered manifests migrate each shard, unless that is turned off', async () => {
  const { options, ...others } = migrationIn(await render([CLAIM, 'shards={east}']));

  expect(others).toEqual({ keepsOldPods: true, mayExec: true });
  expect(options).toMatchObject([
    { migrateFrom: expect.stringMatching(/,!antipode.dev\/shard$/), sharding: { own: undefined } },
    { migrateFrom: expect.stringMatching(/,antipode.dev\/shard=east$/), sharding: { own: 'east' } },
  ]);
  expect(migrationIn(await render([CLAIM, 'store.migrate=false']))).toEqual(NONE);
});

test('Helm migrates for as long as a Pod has the emptyDir, also to a new PVC', async () => {
  const kubectl = (...args: string[]) => lab.objective.kubectl(['-n', RELEASE, ...args]);
  const upgraded = async () => {
    await helmOn(lab.objective, ['upgrade', RELEASE, CHART, '--reset-then-reuse-values', '--set', CLAIM]);
    return migrationIn(await helmOn(lab.objective, ['get', 'manifest', RELEASE]));
  };
  const earlier = join(RELEASED, 'b1b6eeb1', 'chart.tgz');
  await helmOn(lab.objective, ['install', RELEASE, earlier, '--create-namespace', '--wait']);
  const migrating = { options: [{ stores: { directory: '/var/lib/antipode/points' } }], keepsOldPods: true };

  // The PVC does not exist, so the old Pod stays.
  expect(await upgraded()).toMatchObject({ ...migrating, mayExec: true });
  expect(await upgraded()).toMatchObject({ ...migrating, mayExec: true });

  await kubectl('delete', 'deployment', OPERATOR, '--cascade=foreground');
  expect(await upgraded()).toEqual(NONE);
});
