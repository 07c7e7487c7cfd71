import { expect, test } from 'vitest';
import { driven } from '../../../../test/support/dr-execution/driven.ts';
import { engineOf, scenarioSpec } from '../../../../test/support/dr-execution/world.ts';
import { aReloadingEtcd, pointWith } from '../../../../test/support/execution/older-backup.ts';
import { servicesOf } from '../../../../test/support/services.ts';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { seconds } from '../../../domain/base/time.ts';

async function failover(more: object, transforms: readonly object[] = [], etcd = aReloadingEtcd) {
  const operator = driven({
    more,
    acceptedSpec: drScenarioSpec.parse({
      ...scenarioSpec,
      replication: { ...scenarioSpec.replication, transforms },
    }),
    deps: () => servicesOf(() => engineOf({ point: pointWith(etcd) })),
  });
  const status = await operator.during(seconds(1));
  await operator.stop();
  return status;
}

const renamed = { name: 'rename', namespaces: [{ from: 'shop', to: 'shop-dr' }] };
const turnedOff = {
  name: 'keep-data',
  match: "object.kind == 'StatefulSet'",
  patch: [{ op: 'replace', path: '/spec/template/spec/containers/0/env/0/value', value: '"no"' }],
};

test.for([
  [{}, []],
  [{ skipPreflight: true }, []],
  [{}, [renamed]],
] as const)('a failover that would load an older backup is refused: %j', async ([more, transforms]) => {
  expect(await failover(more, transforms)).toMatchObject({
    phase: 'Refused',
    message: expect.stringMatching(/older backup.* --accept-empty shop\/etcd$/),
  });
});

test('it is refused if a transform turns the setting on', async () => {
  const off = JSON.parse(JSON.stringify(aReloadingEtcd).replace('"yes"', '"no"'));
  const turnedOn = { ...turnedOff, patch: [{ ...turnedOff.patch[0], value: '"yes"' }] };

  expect(await failover({}, [turnedOn], off)).toMatchObject({ phase: 'Refused' });
});

test.for([
  ['the execution names the database', { acceptEmpty: ['shop/etcd'] }, [renamed]],
  ['the execution leaves it out', { leaveOut: ['StatefulSet/shop/etcd'] }, []],
  ['a transform turns the setting off', {}, [turnedOff]],
] as const)('it is planned if %s', async ([, more, transforms]) => {
  const { plan, message } = await failover(more, transforms);

  expect(plan, message).toBeDefined();
});
