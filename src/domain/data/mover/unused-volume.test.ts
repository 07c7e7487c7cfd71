import { expect, test } from 'vitest';
import { instant, minutes, toRfc3339 } from '../../base/time.ts';
import { reusedCopy, type UnusedVolume } from './unused-volume.ts';

const at = (seconds: number) => instant(1_800_000_000_000 + seconds * 1000);
const time = (seconds: number) => toRfc3339(at(seconds));
const aClaim = (created: number, mode = 'ReadWriteOnce') => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'data', creationTimestamp: time(created) },
  spec: { accessModes: [mode] },
});
const handMade = { name: 'pv', spec: {} };
const source = { ...handMade, provisioned: true } as const;
const restic = { repository: 'a/b', snapshot: 's', key: 'k', bytes: 9, bytesUploaded: 9, fullReadAt: '' };
const last = {
  claim: 'data',
  strategy: 'Mover',
  reason: '',
  instant: time(0),
  volume: source,
  restic,
} as const;
const period = { from: at(-60), until: at(290) };
const reuse = (changes: Partial<UnusedVolume> = {}, now = 300, rpo = 5) =>
  reusedCopy(
    { claim: aClaim(-900), source, period, last, point: 'first', ...changes },
    minutes(rpo),
    at(now),
  );

test('a copy is dated by the watch, and is reused for an hour after the volume was read', () => {
  const again = (now: number) =>
    reuse({ last: reuse() ?? last, point: 'second', period: { ...period, until: at(now - 10) } }, now);
  expect(again(3599)).toMatchObject({ instant: time(3589), reused: { point: 'first', readAt: time(0) } });
  expect(again(3600)).toBeUndefined();
});

test.for(
  Object.entries({
    'a Pod has used it since': { period: { ...period, from: at(100) } },
    'a Pod had just ended before the copy': { period: { ...period, from: at(-5) } },
    'its blocks were never compared': {
      last: { ...last, restic: { ...restic, blocks: { verifiedSince: 0 } } },
    },
    'the watch is late': { period: { ...period, until: at(260) } },
    'the PVC was recreated': { claim: aClaim(100) },
    'the volume was resized': { source: { ...source, spec: { capacity: { storage: '2Gi' } } } },
    'it is a share': { claim: aClaim(-900, 'ReadWriteMany') },
    'it was made by hand': { source: handMade, last: { ...last, volume: handMade } },
    'its last copy failed': { last: { ...last, copyError: 'evicted' } },
  }),
)('a volume is read if %s', ([, changes]) => {
  expect(reuse(changes)).toBeUndefined();
});

test('a volume is read if the RPO is short', () => {
  expect(reuse({}, 300, 1)).toBeUndefined();
});
