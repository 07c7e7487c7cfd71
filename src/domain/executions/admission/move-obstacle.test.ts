import { expect, test } from 'vitest';
import { specWith } from '../../../../test/support/velero/world.ts';
import type { VolumeStatus } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { withConditions } from '../../base/conditions.ts';
import { instant, seconds } from '../../base/time.ts';
import { moveObstacleOf, predictDowntime } from './move-obstacle.ts';

const conditions = withConditions(
  [],
  [
    { type: 'Closable', status: 'True', reason: 'MayFence', message: '' },
    { type: 'Replicated', status: 'False', reason: 'DatabaseLocked', message: '' },
  ],
  1,
  instant(0),
);
const after = (consecutiveFailures: number) =>
  moveObstacleOf({ conditions, replication: { consecutiveFailures } }, false);

test('a planned move waits for the retry of one failed capture, and is refused after two', () => {
  expect(after(1)).toMatchObject({ rule: 'PreflightFailed', isTemporary: true });
  expect(after(2)).toEqual({ rule: 'PreflightFailed', message: expect.any(String) });
});

test('a planned move waits for the retry of a failed DNS announcement', () => {
  const updates = [{ type: 'DNSReady', status: 'False', reason: 'PublishingFailed', message: '' }] as const;

  expect(
    moveObstacleOf(
      {
        conditions: withConditions(
          conditions.filter(({ type }) => type === 'Closable'),
          updates,
          1,
          instant(0),
        ),
      },
      false,
    ),
  ).toMatchObject({ rule: 'DNSStuck', isTemporary: true });
});

test('captures that failed during an outage do not hold back a planned move', () => {
  const replication = { consecutiveFailures: 5, wasUnreachable: true };

  expect(moveObstacleOf({ conditions, replication, dnsState: 'Served' }, false)).toBeUndefined();
});

test('diverted DNS records refuse a move even without preflight checks', () => {
  expect(moveObstacleOf({ conditions, dnsState: 'Diverted' }, true)?.rule).toBe('LastMoveUnsettled');
  expect(moveObstacleOf({ conditions, dnsState: 'NotOwned' }, true)).toBeUndefined();
});

const GIB = 2 ** 30;
const db: VolumeStatus = {
  claim: 'PersistentVolumeClaim/shop/db',
  strategy: 'Mover',
  reason: '',
  repository: 'db',
  bytes: 100 * GIB,
  fullRead: { millis: seconds(600), bytes: 100 * GIB },
  prefill: { state: 'Ready' },
};
const measured = {
  replication: { lastCaptureMillis: seconds(10) },
  rto: { predictedP50Millis: seconds(30) },
};

test.for<[string, VolumeStatus[], number, number, object?]>([
  ['follows the last capture without the mover', [], 10, 30],
  ['follows the last full read, not the last increment', [db], 600, 30],
  ['follows the last increment if timestamps are trusted', [db], 10, 30, { fullReadOnMove: false }],
  ['grows with the volume', [{ ...db, bytes: 200 * GIB }], 1200, 30],
  ['assumes a rate if no full read was timed', [{ ...db, fullRead: undefined }], 1024, 30],
  ['takes no rate from an empty volume', [{ ...db, fullRead: { millis: 5000, bytes: 0 } }], 1029, 30],
  ['counts four copies at a time', [db, db, db, db, db], 1200, 30],
  ['includes the download of a volume that is not pre-filled', [{ ...db, prefill: undefined }], 600, 630],
  ['includes the data files that have changed since a base', [{ ...db, replayBytes: GIB / 12.8 }], 600, 90],
  [
    'copies them if timestamps are trusted',
    [{ ...db, replayBytes: GIB / 12.8 }],
    60,
    90,
    { fullReadOnMove: false },
  ],
  ['counts no more changes than there are data', [{ ...db, replayBytes: 20 * GIB }], 600, 630],
  ['downloads them only once', [{ ...db, replayBytes: 20 * GIB, prefill: undefined }], 600, 630],
])('the predicted downtime %s', ([, volumes, capture, restore, mover]) => {
  const spec = specWith({ engine: 'native', volumes: { mover } });

  expect(predictDowntime({ ...measured, volumes }, spec)).toMatchObject({
    capture: expect.closeTo(seconds(capture)),
    restore: expect.closeTo(seconds(restore)),
  });
});
