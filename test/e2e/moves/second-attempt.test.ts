/** Tests a failover that follows a failed one, which has fenced its source. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { ensureCsi, type LabCsi } from '../../../hack/harness/csi.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import { readRows } from '../../../hack/harness/writer.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { type Antipode, installOn } from '../support/antipode.ts';
import { smallApp } from '../support/small-app.ts';
import { aDatabase, addRows } from './database.ts';
import { BOTH_WAYS, recoveryNodes, removeFromRegions } from './support.ts';

const NAME = 'second-attempt';
let lab: Lab;
let csi: LabCsi;
let antipode: Antipode;

beforeAll(async () => {
  lab = await getLab();
  csi = await ensureCsi(lab, { backend: 'shared' });
  antipode = await installOn(lab, BOTH_WAYS);
}, ADD_ON_TIMEOUT_MS);

afterAll(async () => {
  await antipode?.remove();
  await removeFromRegions(lab, [NAME]);
  await recoveryNodes(lab, 'uncordon');
});

test('the second failover keeps the volume of the first, with the rows written there', async () => {
  const app = smallApp(lab, antipode, NAME);
  await app.protect({ failover: { stepTimeout: '20s' } }, [
    aClaim({ namespace: NAME, name: 'db' }),
    aDatabase(NAME),
  ]);
  await recoveryNodes(lab, 'cordon');
  expect((await app.execute('first', { kind: 'Failover' })).phase).toBe('Failed');
  await recoveryNodes(lab, 'uncordon');
  await app.expectApps(lab.recovery, ['db', 'web']);
  const firstVolume = await csi.recovery.volumePath(NAME, 'db');
  const firstRows = await addRows(firstVolume);
  await app.expectApps(lab.source, []);

  const { phase, message } = await app.execute('second', { kind: 'Failover' });

  expect(phase, message).toBe('Succeeded');
  expect(await csi.recovery.volumePath(NAME, 'db')).toBe(firstVolume);
  expect(await readRows(firstVolume)).toMatchObject({ rows: firstRows, corrupt: [] });
  await app.untilProtectedIn(lab.recovery);
  await app.expectApps(lab.source, []);
});
