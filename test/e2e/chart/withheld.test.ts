/** The operator finds exactly the permissions that a region's values withhold. */
import { afterAll, expect, test } from 'vitest';
import { installRegion } from '../../../hack/harness/install.ts';
import { createPermissionCheck } from '../../../src/recovery/fencing/rbac.ts';
import { systemClock } from '../../../src/system/clock.ts';
import { connect } from '../connect.ts';
import { getLab } from '../lab.ts';

const { signal } = new AbortController();

afterAll(async () => void (await installRegion((await getLab()).source, 'source', [])));

test.for<readonly string[]>([
  [],
  ['bothWays'],
  ['recovery.tests'],
  ['hooks.enabled'],
  ['bothWays', 'recovery.tests', 'hooks.enabled', 'mover.enabled'],
])('a region lacks %j if those values are false', async (withheld) => {
  const { source } = await getLab();
  // Helm would remove the mover's settings.
  await source.kubectl([
    '-n',
    'antipode-data',
    'delete',
    'configmap',
    'antipode-mover',
    '--ignore-not-found',
  ]);
  const values = withheld.map((value) => `${value}=false`);

  const cluster = await connect(source, await installRegion(source, 'source', values));

  await expect
    .poll(() => createPermissionCheck(systemClock)(cluster, signal), { timeout: 60_000 })
    .toEqual(withheld);
});
