import { expect, test } from 'vitest';
import { withConditions } from '../../base/conditions.ts';
import { instant } from '../../base/time.ts';
import { moveObstacleOf } from './move-obstacle.ts';

const conditions = withConditions(
  [],
  [
    { type: 'Closable', status: 'True', reason: 'MayClose', message: '' },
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
  const updates = [{ type: 'DNSReady', status: 'False', reason: 'AnnouncementFailed', message: '' }] as const;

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
  ).toMatchObject({ rule: 'NamesStuck', isTemporary: true });
});

test('captures that failed during an outage do not hold back a planned move', () => {
  const replication = { consecutiveFailures: 5, wasUnreachable: true };

  expect(moveObstacleOf({ conditions, replication, dnsState: 'Served' }, false)).toBeUndefined();
});

test('diverted DNS records refuse a move even without preflight checks', () => {
  expect(moveObstacleOf({ conditions, dnsState: 'Diverted' }, true)?.rule).toBe('LastMoveUnsettled');
  expect(moveObstacleOf({ conditions, dnsState: 'NotOwned' }, true)).toBeUndefined();
});
