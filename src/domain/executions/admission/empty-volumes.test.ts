import { expect, test } from 'vitest';
import { scenarioSpec } from '../../../../test/support/dr-execution/world.ts';
import { drExecutionSpec } from '../../../api/v1alpha1/dr-execution.ts';
import { refusalOfEmpty, volumesLackingData } from './empty-volumes.ts';

const failover = (spec: object) => drExecutionSpec.parse({ scenario: 'shop', kind: 'Failover', ...spec });

test('a point lacks the data of PVCs and other volumes that the scenario does not exclude', () => {
  const manifest = {
    volumesWithoutData: ['PersistentVolumeClaim/shop/db', 'PersistentVolumeClaim/shop/cache'],
    uncopiedData: [{ workload: 'Deployment.apps/shop/web', volume: 'files', kind: 'HostPath' as const }],
    leftOut: [],
  };
  const claims = [{ claim: 'shop/cache', strategy: 'Exclude' as const }];
  expect(volumesLackingData(manifest, { ...scenarioSpec.replication.volumes, claims })).toEqual([
    'shop/db',
    'shop/web/files',
  ]);
});

test('each empty volume needs to be named, and the command repeats the request', () => {
  const asked = failover({ recoveryPoint: 'earlier', acceptEmpty: ['shop/db'] });
  expect(refusalOfEmpty(['shop/db'], asked, 'dr')).toBeUndefined();
  expect(refusalOfEmpty(['shop/db', 'shop/uploads'], asked, 'dr')).toMatchObject({
    empty: ['shop/uploads'],
    message: expect.stringMatching(
      /kubectl dr failover shop -n dr --point earlier --accept-empty shop\/db shop\/uploads$/,
    ),
  });
});

test('a pattern accepts nothing', () => {
  expect(() => failover({ acceptEmpty: ['shop/*'] })).toThrow('namespace/name');
});
