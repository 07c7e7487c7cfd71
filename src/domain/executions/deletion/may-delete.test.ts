import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { aScenario, NOW } from '../../../../test/support/overview/fixtures.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { laterBy, minutes } from '../../base/time.ts';
import type { PointVolume } from '../../objects/point-format/point.ts';
import { type Data, isDuplicate, mayDelete } from './may-delete.ts';

const { spec, status } = aScenario();
const duplicate = (changed: DRScenarioStatus = {}, now = NOW): Data => ({
  kind: 'Regional',
  isDuplicate: true,
  scenario: { spec, status: { ...status, ...changed }, now },
});
const point = { kind: 'Point', isHeld: false, isListed: false, need: undefined } as const;

test.each<[string, Data]>([
  ['a point that nothing needs', point],
  ['data that no point uses', { kind: 'Unused', incomplete: [] }],
  ['a duplicate of good data', duplicate()],
])('%s may go', (_, data) => {
  expect(mayDelete('it', data)).toMatchObject({ isGranted: true, subject: 'it' });
});

test.each<[string, Data]>([
  ['a held point', { ...point, isHeld: true }],
  ['a listed point', { ...point, isListed: true }],
  ['a point in use', { ...point, need: 'a failback needs it' }],
  ['data that a missing point may use', { kind: 'Unused', incomplete: ['p1'] }],
  ['a copy from before an unconfirmed loss', { kind: 'Superseded', guard: { vanished: { point: 'p1' } } }],
  ['a volume that may not be scratch', { kind: 'ScratchVolume', mayHoldOtherData: true }],
  [
    'a write that exists nowhere else',
    { kind: 'Regional', isDuplicate: false, scenario: { spec, status, now: NOW } },
  ],
  ['a duplicate without a scenario', { kind: 'Regional', isDuplicate: true, scenario: undefined }],
  ['a duplicate without a point', duplicate({ recoveryPoint: undefined })],
  ['a duplicate beside a missing point', duplicate({ missingPoints: [{ name: 'p1' }] })],
  ['a duplicate during an unconfirmed loss', duplicate({ vanished: { point: 'p1' } })],
  ['a duplicate whose status is stale', duplicate({}, laterBy(NOW, minutes(24 * 60)))],
])('%s stays', (_, data) => {
  expect(mayDelete('it', data).isGranted).toBe(false);
});

const copy: PointVolume = {
  claim: 'PersistentVolumeClaim/shop/data',
  strategy: 'Mover',
  reason: '',
  volume: { name: 'disk', spec: {} },
};
const lossless = { recoveryPoint: 'p1', lossless: true } as const;

test.each<[string, Partial<PointVolume>, Parameters<typeof isDuplicate>[2], boolean]>([
  ['the final capture copied it', {}, lossless, true],
  ['its Pods ran after the point', {}, { recoveryPoint: 'p1' }, false],
  ['its copy failed', { copyError: 'full' }, lossless, false],
  ['the point has another volume', { volume: { name: 'earlier', spec: {} } }, lossless, false],
  ['the move left objects out', {}, { ...lossless, leaveOut: [copy.claim] }, false],
  ['no method copies it', { strategy: 'Exclude' }, lossless, false],
  ['a user excluded it', { strategy: 'Exclude', onPurpose: true }, lossless, true],
])('whether a volume is a duplicate if %s', (_, changed, departure, expected) => {
  const pvc = anObject('PersistentVolumeClaim', 'shop/data', { spec: { volumeName: 'disk' } });
  expect(isDuplicate(pvc, [{ ...copy, ...changed }], departure)).toBe(expected);
});
