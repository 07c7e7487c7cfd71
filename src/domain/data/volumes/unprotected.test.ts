import { expect, it } from 'vitest';
import { aScenario } from '../../../../test/support/overview/fixtures.ts';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { isLiveCopyAllowed, whyUnprotected } from './unprotected.ts';

it.each([
  ['*/*', true, false],
  ['sh*/data', true, false],
  ['team-*/*', false, false],
  ['shop/*', true, true],
])('%s accepts live copies of files: %s; of a database: %s', (pattern, files, database) => {
  const { replication } = drScenarioSpec.parse({
    ...aScenario().spec,
    replication: { volumes: { mover: { allowLiveCopy: [pattern] } } },
  });

  expect(isLiveCopyAllowed('shop/data', replication, 'Files')).toBe(files);
  expect(isLiveCopyAllowed('shop/data', replication, 'Database')).toBe(database);
});

it.each([
  [{ strategy: 'Mover', repository: 'r', readBack: { at: '2027-01-01T00:00:00Z' } }, undefined],
  [{ strategy: 'Mover', repository: 'r' }, 'RestoreNotVerified'],
  [{ strategy: 'Mover', repository: 'r', readBack: { problem: 'Damaged' } }, 'VolumeDataDamaged'],
  [{ strategy: 'SnapshotHandle' }, 'RestoreNotVerified'],
] as const)('without a standby, %o counts only once it was read back: %s', (copy, reason) => {
  const volume = { claim: 'PersistentVolumeClaim/shop/data', reason: '', ...copy };

  expect(whyUnprotected(volume, aScenario().spec, true)[0]?.reason).toBe(reason);
});

it.each([
  [{ consistency: 'Crash', database: { profile: 'mysql', warning: 'it has no fingerprint script' } }, []],
  [{ consistency: 'Crash', database: { profile: 'mysql', unprepared: true } }, ['DatabaseNotPrepared']],
  [
    { consistency: 'Crash', database: { profile: 'redis', unprepared: true, unflushed: true } },
    ['DatabaseNotFlushed'],
  ],
  [
    { consistency: 'None', database: { profile: 'etcd', unprepared: true } },
    ['DatabaseNotPrepared', 'LiveCopyNotAllowed'],
  ],
] as const)('%o has the gaps %o, whatever databases.enabled is', (copy, reasons) => {
  const spec = drScenarioSpec.parse({ ...aScenario().spec, replication: { databases: { enabled: false } } });
  const restored = { region: spec.recovery.region, at: '2027-01-01T00:00:00Z' };
  const volume = {
    claim: 'PersistentVolumeClaim/shop/data',
    strategy: 'Mover',
    reason: '',
    restored,
    ...copy,
  } as const;

  expect(whyUnprotected(volume, spec).map(({ reason }) => reason)).toEqual(reasons);
});
