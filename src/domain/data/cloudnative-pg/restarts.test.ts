import { expect, test } from 'vitest';
import { instant, toRfc3339 } from '../../base/time.ts';
import { restartOf } from './restarts.ts';

const NOW = instant(1_800_000_000_000);
const PRIMARY = { isPrimary: true, systemID: '1', currentWAL: '0000000A0000000000000004', timeLineID: 10 };
const PENDING = { ...PRIMARY, pendingRestart: true };

const cluster = (spec: object, unreadySeconds = 0) => ({
  apiVersion: 'postgresql.cnpg.io/v1',
  kind: 'Cluster',
  metadata: { name: 'orders' },
  spec: { instances: 1, ...spec },
  status: {
    conditions: [
      { type: 'Ready', status: 'False', lastTransitionTime: toRfc3339(instant(NOW - unreadySeconds * 1000)) },
    ],
  },
});

test.each([
  ['nothing is pending', cluster({}), PRIMARY, 'None'],
  ['the first checkpoint is not complete', cluster({}), { ...PRIMARY, timeLineID: 9 }, 'Imminent'],
  ['a single instance needs it', cluster({}, 59), PENDING, 'Imminent'],
  ['it has not begun for a minute', cluster({}, 60), PENDING, 'Deferred'],
  ['other instances restart first', cluster({ instances: 3 }), PENDING, 'Deferred'],
  ['an administrator decides', cluster({ primaryUpdateStrategy: 'supervised' }), PENDING, 'Deferred'],
  ['it is under way', cluster({ instances: 3 }, 600), { ...PENDING, mightBeUnavailable: true }, 'Imminent'],
])('the restart after a promotion, when %s', (_, object, instance, expected) => {
  expect(restartOf(object, instance, NOW)).toBe(expected);
});
