import { expect, test } from 'vitest';
import { scenarioSpec } from '../../../../test/support/dr-execution/world.ts';
import { anObject, controlledBy } from '../../../../test/support/objects.ts';
import { drExecutionSpec } from '../../../api/v1alpha1/dr-execution.ts';
import { select } from '../../graph/selection/select.ts';
import { uncopiedDataOf } from '../protection/inventory.ts';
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

test.each([
  ['only its operator creates', [], ['shop/broker/kafka']],
  ['the user has excluded', ['StrimziPodSet.core.strimzi.io/shop/broker'], []],
])('the data outside PVCs of a workload that %s', (_, exclude, lacking) => {
  const kafka = anObject('Kafka', 'shop/events', { apiVersion: 'kafka.strimzi.io/v1' });
  const apiVersion = 'core.strimzi.io/v1';
  const set = anObject('StrimziPodSet', 'shop/broker', { apiVersion, metadata: controlledBy(kafka) });
  const spec = { containers: [{ name: 'kafka', image: 'quay.io/strimzi/kafka' }] };
  const pod = anObject('Pod', 'shop/broker-0', { metadata: controlledBy(set), spec });
  const { leftOut } = select([kafka, set, pod], { ...scenarioSpec.resources, exclude });
  const manifest = { volumesWithoutData: [], uncopiedData: uncopiedDataOf([pod]), leftOut: [...leftOut] };

  expect(volumesLackingData(manifest, scenarioSpec.replication.volumes)).toEqual(lacking);
});

test('each empty volume needs to be named, and the command repeats the request', () => {
  const asked = failover({ recoveryPoint: 'earlier', acceptEmpty: ['shop/db'] });
  expect(refusalOfEmpty({ lacking: ['shop/db'] }, asked, 'dr')).toBeUndefined();
  expect(refusalOfEmpty({ lacking: ['shop/db', 'shop/uploads'] }, asked, 'dr')).toMatchObject({
    empty: ['shop/uploads'],
    message: expect.stringMatching(
      /kubectl dr failover shop -n dr --point earlier --accept-empty shop\/db shop\/uploads$/,
    ),
  });
});

test('a pattern accepts nothing', () => {
  expect(() => failover({ acceptEmpty: ['shop/*'] })).toThrow('namespace/name');
});

test('accepting an empty volume does not accept an older backup, and the second command has both', () => {
  const lost = { lacking: ['shop/files'], overwritten: ['shop/db'] };

  expect(refusalOfEmpty(lost, failover({}))?.message).toMatch(/start empty.* --accept-empty shop\/files$/);
  expect(refusalOfEmpty(lost, failover({ acceptEmpty: ['shop/files'] }))?.message).toMatch(
    /^shop\/db can load an older backup.* --accept-empty shop\/files shop\/db$/,
  );
});
