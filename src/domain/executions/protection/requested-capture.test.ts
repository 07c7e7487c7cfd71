import { expect, test } from 'vitest';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { instant, toRfc3339 } from '../../base/time.ts';
import { captureProgress } from './requested-capture.ts';

const second = (offset: number) => instant(Date.parse('2026-03-01T12:00:00Z') + offset * 1000);
const time = (offset: number) => toRfc3339(second(offset));
const point = (offset: number, more = {}) => ({
  recoveryPoint: {
    name: 'p',
    capturedAt: time(offset),
    verifiedAt: time(9),
    objects: 1,
    bytes: 1,
    digest: '',
    ...more,
  },
});
const attempt = (from: number, lastResult: 'Failed' | 'Succeeded') => ({
  replication: { lastFinishedAt: time(from + 5), lastDurationMillis: 5000, lastResult },
});
const volumes = [{ claim: 'c', strategy: 'Mover' as const, reason: '', copyError: 'stuck' }];

test.each<[string, string, DRScenarioStatus, number?]>([
  ['a later point', 'captured', point(1)],
  ['an old point that is confirmed again', 'captured', point(-900, { confirmedAt: time(1) })],
  ['a point that was under way', 'waiting', point(-1)],
  ['a point from a clock that was ahead', 'waiting', point(900)],
  ['a damaged point', 'waiting', point(1, { damage: 'pack' })],
  ['a point without the data of a PVC', 'failed', point(1, { claims: 2, claimsWithData: 1 })],
  [
    'a point with older data of a PVC',
    'failed',
    { ...point(1, { confirmedAt: time(-60) }), ...attempt(1, 'Succeeded'), volumes },
  ],
  ['an earlier failure', 'waiting', attempt(-1, 'Failed')],
  ['a later failure', 'failed', attempt(1, 'Failed')],
  ['a long capture', 'waiting', { replication: { lastStartedAt: time(1) } }, 7200],
  [
    'a capture that DNS has halted',
    'failed',
    { replication: { lastStartedAt: time(-1) }, dnsState: 'Diverted' },
    301,
  ],
  ['no capture for long', 'failed', point(-1), 301],
])('after %s, a request is %s', (_what, kind, status, age = 10) => {
  expect(captureProgress(second(0), status, second(age)).kind).toBe(kind);
});
