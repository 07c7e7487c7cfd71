import { expect, test } from 'vitest';
import { instant, minutes } from '../../base/time.ts';
import { FILLING_ANNOTATION, HOLDS_ANNOTATION } from './fill-journal.ts';
import { firstRotation, WHOLE } from './rotation.ts';
import {
  afterRestored,
  evidenceBeforeFill,
  evidenceOf,
  evidencePatch,
  heldState,
  sameContentPatch,
  sliceToReread,
} from './volume-evidence.ts';

const rotation = firstRotation(instant(5));
const staged = (annotations = {}) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'staged', annotations },
});
const filled = (snapshot: string, goal: { snapshot: string; sameAs?: string } = { snapshot }) => ({
  [HOLDS_ANNOTATION]: snapshot,
  ...evidencePatch(
    afterRestored(
      { rotation },
      { kind: 'Restored', snapshot, bytesWritten: 0, fingerprint: 'f' },
      { ...goal, bytes: 1 },
    ),
  ),
});
const goal = { snapshot: 'c', sameAs: 'a' };

test('a volume follows snapshots with its content, without counting as read', () => {
  const patch = sameContentPatch(
    staged(sameContentPatch(staged(filled('a')), { snapshot: 'b', sameAs: 'a' })),
    goal,
  );
  expect(patch?.[HOLDS_ANNOTATION]).toBe('c');
  expect(evidenceOf(staged(patch), instant(9))).toMatchObject({
    rotation,
    equal: { snapshot: 'c', fingerprint: 'f' },
  });
  expect(sameContentPatch(staged(patch), goal)).toBeUndefined();
});

test.for(
  Object.entries({
    'has other content': filled('x'),
    'was filled by a Pod for another snapshot': filled('x', goal),
    'is being written': { ...filled('a'), [FILLING_ANNOTATION]: 'a' },
    'has no evidence': { [HOLDS_ANNOTATION]: 'a' },
    'has outdated evidence': { ...filled('a'), [HOLDS_ANNOTATION]: 'x' },
  }),
)('a volume that %s needs a Pod', ([, annotations]) => {
  expect(sameContentPatch(staged(annotations), goal)).toBeUndefined();
});

test('a volume with files that 0.5.0 filled is compared whole, once', () => {
  const [now, bytes] = [instant(9), 2 ** 40];
  const stored = '{"rotation":{"startedAt":5,"count":128,"done":0,"readAt":5},"startedAt":5,"answeredAt":5}';
  const old = evidenceOf(staged({ 'antipode.dev/read-back': stored }), now);
  const reread = { since: now, period: minutes(7 * 24 * 60), hasFiles: true };
  const restored = { kind: 'Restored', snapshot: 'c', bytesWritten: 0 } as const;
  const refreshed = afterRestored(old, restored, { ...goal, bytes });
  const compared = afterRestored(refreshed, { ...restored, reread: WHOLE }, { ...goal, bytes });

  expect(
    [old, refreshed, compared, afterRestored(compared, restored, { ...goal, bytes })].map((evidence) =>
      sliceToReread(evidence, reread, bytes, now),
    ),
  ).toEqual([WHOLE, WHOLE, undefined, undefined]);
  expect(sliceToReread(old, { ...reread, hasFiles: false }, bytes, now)).toBeUndefined();
  expect(sliceToReread(evidenceOf(staged(), now), reread, bytes, now)).toEqual({ index: 0, count: 128 });
});

test('after a fill that did not finish, the next refresh compares all content, but a hand-over does not', () => {
  const [now, bytes] = [instant(9), 2 ** 40];
  const reread = { since: now, period: minutes(7 * 24 * 60), hasFiles: true };
  const whole = { [HOLDS_ANNOTATION]: 'a', ...evidencePatch({ rotation, isTrusted: true }) };
  const killed = evidenceBeforeFill(staged({ ...whole, [FILLING_ANNOTATION]: 'a' }), now);

  expect(sliceToReread(evidenceBeforeFill(staged(whole), now), reread, bytes, now)).not.toEqual(WHOLE);
  expect(sliceToReread(killed, reread, bytes, now)).toEqual(WHOLE);
  expect(sliceToReread(evidenceOf(staged(evidencePatch(killed)), now), reread, bytes, now)).toEqual(WHOLE);
  expect(sliceToReread(killed, undefined, bytes, now)).toBeUndefined();
});

test('a refresh may write only the changes if the last task has finished, and its overlay is known', () => {
  const overlay = { snapshot: 'o', paths: ['wal'] };
  const copy = {
    snapshot: 'a',
    overlay,
    bytes: 1,
    sample: { files: 1, hashes: [], encrypted: 0, modifiedAt: 0 },
  };
  const restored = { kind: 'Restored', snapshot: 'a', bytesWritten: 0, fingerprint: 'f' } as const;
  const before = { rotation, isTrusted: true } as const;
  const evidence = afterRestored(before, restored, copy);
  const interrupted = staged({ ...evidencePatch(evidence), [FILLING_ANNOTATION]: 'a' });

  expect(heldState(evidence, 'a')).toEqual({ fingerprint: 'f', paths: ['wal'] });
  expect(heldState(evidence, 'b')).toBeUndefined();
  expect(heldState(evidenceBeforeFill(interrupted, instant(9)), 'a')).toBeUndefined();
  expect(heldState(afterRestored(before, restored, { ...copy, snapshot: 'b' }), 'a')).toBeUndefined();
  const otherFiles = { snapshot: 'f', omitted: ['db'] };
  expect(heldState(afterRestored(before, restored, { ...copy, otherFiles }), 'a')).toBeUndefined();
});
