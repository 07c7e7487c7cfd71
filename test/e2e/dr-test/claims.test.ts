/** Tests that the report of a DR test describes the restored volume data, although cleanup has deleted the PVC. */

import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { aClaim, applyTo, untilBound } from '../../../hack/harness/csi-claims.ts';
import { readOwn } from '../../../hack/harness/read.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import type { DRExecutionStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import { getLab } from '../lab.ts';
import {
  type Antipode,
  aNamespace,
  apply,
  aScenario,
  installOn,
  isProtected,
  untilScenario,
} from '../support/antipode.ts';
import { type VolumesWorld, volumesWorld } from '../volumes/support.ts';

const key = { namespace: 'drill-claims', name: 'db' };
let lab: Lab;
let world: VolumesWorld;
let antipode: Antipode;
beforeAll(async () => {
  lab = await getLab();
  world = await volumesWorld(lab, { backend: 'shared' });
  antipode = await installOn(lab);
}, ADD_ON_TIMEOUT_MS);
afterAll(async () => {
  await antipode?.remove();
  await world?.end();
});

const untilEnded = (name: string): Promise<DRExecutionStatus> =>
  waitFor({ what: `DRExecution ${name}`, seconds: 180, every: 200 }, async () => {
    const text = await readOwn(lab.objective, 'drexecutions', key.namespace, name);
    const { status = {} }: { status?: DRExecutionStatus } = JSON.parse(text);
    return status.finishedAt === undefined ? undefined : status;
  });

test('the report shows that a PVC had data, and how old the data was', async () => {
  const namespace = await world.namespace();
  const labels = { app: 'db' };
  const containers = [{ name: 'db', image: 'db', volumeMounts: [{ name: 'data', mountPath: '/data' }] }];
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'db' } }];
  const template = { metadata: { labels }, spec: { containers, volumes } };
  await applyTo(lab.source, [
    aClaim({ namespace, name: 'db' }),
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { namespace, name: 'db' },
      spec: { selector: { matchLabels: labels }, template },
    },
  ]);
  await untilBound(lab.source, { namespace, name: 'db' });
  await apply(lab.objective, [
    aNamespace(key.namespace),
    aScenario(lab, { ...key, namespaces: [namespace] }),
  ]);
  await untilScenario(lab, antipode, key, 'protected', isProtected);
  const metadata = { name: 'audit', namespace: key.namespace };
  const spec = { scenario: key.name, kind: 'Test' };
  await apply(lab.objective, [{ apiVersion: 'antipode.dev/v1alpha1', kind: 'DRExecution', metadata, spec }]);
  const { phase, message, report } = await untilEnded('audit');

  expect({ phase, message }).toMatchObject({ phase: 'Succeeded' });
  expect(report?.claims).toEqual([
    {
      claim: expect.stringMatching(/^PersistentVolumeClaim\/drill-.*\/db$/),
      state: 'HasData',
      message: expect.stringContaining('restored with data as of'),
      lost: expect.stringMatching(/^\d+m?s$/),
    },
  ]);
});
