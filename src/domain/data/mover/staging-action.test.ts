import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { KubeObject } from '../../../api/object.ts';
import { fromRfc3339, instant, minutes, toRfc3339 } from '../../base/time.ts';
import { MOVER_NAMESPACE } from '../../objects/own-names.ts';
import {
  COMPARED_ANNOTATION as COMPARED,
  FILLING_ANNOTATION as FILLING,
  HANDOVER_ANNOTATION,
  HOLDS_ANNOTATION as HOLDS,
} from './fill-journal.ts';
import { podRun, STARTED_ANNOTATION } from './pod.ts';
import { firstRotation } from './rotation.ts';
import { AFTER_LOSS_ANNOTATION, predatesLoss } from './set-aside.ts';
import { nextAction, type StagingGoal } from './staging-action.ts';
import { handOverStage, idleState, isSpent, type StagingState } from './staging-state.ts';
import { evidencePatch } from './volume-evidence.ts';

const NOW = instant(minutes(1000));
const ago = (count: number): string => toRfc3339(instant(NOW - minutes(count)));
const PURPOSES = ['Refresh', 'Compare', 'HandOver'] as const;

const goalFor = (purpose: StagingGoal['purpose']): StagingGoal => ({
  purpose,
  snapshot: 'new',
  pointSnapshot: 'new',
  isForHandOver: purpose !== 'Refresh',
  bytes: 1,
  claim: 'shop/data',
  reread: undefined,
  lastGood: undefined,
  isSetAside: false,
});

const object = (metadata: object = {}, rest: object = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Object',
  metadata: { name: 'a', ...metadata },
  ...rest,
});
const idle = (annotations: object, obstacles = {}) => idleState(object({ annotations }), object(), obstacles);
const busyState = (staged: KubeObject, pod: KubeObject, lacksTask: boolean): StagingState => ({
  ...podRun(pod, { now: NOW, startTimeout: minutes(5), lacksTask }),
  staged,
});
const busy = (phase: string, metadata = {}, lacksTask = false) =>
  busyState(object(), object(metadata, { status: { phase } }), lacksTask);
const onLostNode = (state: StagingState) => ({ ...state, isNodeLost: true });
const deleted = busy('Running', { deletionTimestamp: ago(0) });
const marked = (claimRef: object, phase: string, holds = 'new', age = 0) =>
  object(
    { annotations: { [HOLDS]: holds, [HANDOVER_ANNOTATION]: ago(age) } },
    { spec: { claimRef }, status: { phase } },
  );
const unclaimed = (...volume: Parameters<typeof marked>) => handOverStage(marked(...volume), undefined);
const STAGED = { namespace: MOVER_NAMESPACE, name: 'a', uid: '1' };
const SHOP = { namespace: 'shop', name: 'data' };

test.each<[string, StagingState, string, string?]>([
  ['no PVC', { kind: 'Absent' }, 'CreateClaim'],
  ['a new PVC', idleState(object(), undefined, {}), 'StartPod'],
  ['another snapshot', idle({ [HOLDS]: 'old' }), 'StartPod'],
  ['the snapshot', idle({ [HOLDS]: 'new' }), 'ReportFilled', 'StartPod'],
  ['a recent comparison', idle({ [HOLDS]: 'new', [COMPARED]: ago(1) }), 'ReportFilled', 'Mark'],
  ['an interrupted comparison', idle({ [HOLDS]: 'new', [FILLING]: 'new' }), 'StartPod'],
  ['a resized PVC', idle({}, { unsuitable: 'resized' }), 'Replace'],
  ['a shared folder', idle({}, { folderOwner: 'other' }), 'RefuseFolder'],
  ['a starting Pod', busy('Pending'), 'AwaitStart'],
  ['a Pod that never starts', busy('Pending', { creationTimestamp: ago(6) }), 'GiveUpStart'],
  [
    'a new Pod in a region whose clock is behind',
    busy('Pending', { creationTimestamp: ago(6), annotations: { [STARTED_ANNOTATION]: ago(0) } }),
    'AwaitStart',
  ],
  ['a Pod without a task', busy('Pending', {}, true), 'DeletePod'],
  ['a running Pod', busy('Running'), 'AwaitResult'],
  ['a failed Pod', busy('Failed'), 'RecordResult'],
  ['a deleted Pod', busy('Failed', { deletionTimestamp: ago(1) }), 'AwaitPodDeletion'],
  ['a Pod on a lost node', busy('Running', { deletionTimestamp: ago(3) }), 'Replace'],
  ['a running Pod whose node is lost', onLostNode(busy('Running')), 'AwaitResult', 'DeletePod'],
  ['a deleted Pod whose node is lost', onLostNode(deleted), 'AwaitPodDeletion', 'Replace'],
  ['a marked volume', handOverStage(marked(STAGED, 'Bound'), object()), 'ReportTaken', 'DeleteClaim'],
  ['a deleted PVC', unclaimed(STAGED, 'Bound'), 'ReportTaken', 'AwaitController'],
  ['a released volume', unclaimed(STAGED, 'Released'), 'ReportTaken', 'Reserve'],
  ['a new reservation', unclaimed(SHOP, 'Released'), 'ReportTaken', 'AwaitController'],
  ['a reservation for another PVC', unclaimed({ ...SHOP, name: 'b' }, 'Available'), 'ReportTaken', 'Reserve'],
  ['a reservation of another snapshot', unclaimed(SHOP, 'Available', 'old'), 'ReportTaken', 'Discard'],
  ['an old reservation', unclaimed(SHOP, 'Available', 'new', 11), 'TakeBack', 'ReportReserved'],
])('the next action of a refresh and of a hand-over, with %s', (_, state, refresh, handOver = refresh) => {
  expect(nextAction(state, goalFor('Refresh'), NOW).kind).toBe(refresh);
  expect(nextAction(state, goalFor('HandOver'), NOW).kind).toBe(handOver);
});

test('a hand-over waits for a lost node while the store is down', () => {
  const goal = { ...goalFor('HandOver'), isStoreDown: true };
  expect(nextAction(onLostNode(deleted), goal, NOW).kind).toBe('AwaitPodDeletion');
});

test.for([
  [12, 'ReportTaken'],
  [1, 'TakeBack'],
] as const)(
  'an abandoned hand-over is kept until a later copy: one from %i minutes ago gives %s',
  ([age, expected]) => {
    const goal = { ...goalFor('Refresh'), copiedAt: fromRfc3339(ago(age)) };
    expect(nextAction(unclaimed(SHOP, 'Available', 'new', 11), goal, NOW).kind).toBe(expected);
  },
);

const goals = fc.constantFrom(...PURPOSES).map(goalFor);
const snapshots = fc.constantFrom('old', 'new');
const journals = fc.record(
  {
    [HOLDS]: snapshots,
    [FILLING]: snapshots,
    [COMPARED]: fc.constantFrom('started', 'skip', ago(1), ago(3)),
  },
  { requiredKeys: [] },
);

test('a volume that the application has had is never deleted or handed over again', async () => {
  const phases = fc.constantFrom('Bound', 'Released', 'Available', 'Failed');
  await fc.assert(
    fc.property(goals, phases, snapshots, fc.nat(20), (goal, phase, holds, age) => {
      const { kind } = nextAction(unclaimed({ ...SHOP, uid: '2' }, phase, holds, age), goal, NOW);
      expect(['Unmark', 'ReportTaken', 'ReportAbsent']).toContain(kind);
    }),
  );
});

test('a hand-over starts exactly if the volume has the snapshot, and was just compared or need not be', async () => {
  await fc.assert(
    fc.property(goals, journals, (goal, journal) => {
      const isCompared = journal[COMPARED] === ago(1) && journal[FILLING] === undefined;
      expect(nextAction(idle(journal), goal, NOW).kind === 'Mark').toBe(
        goal.purpose === 'HandOver' &&
          journal[HOLDS] === 'new' &&
          (isCompared || journal[COMPARED] === 'skip'),
      );
    }),
  );
});

const sampleOf = (files: number) => ({ files, hashes: [], encrypted: 0, modifiedAt: 0 });
const holding = (snapshot: string, seenAt: number = NOW) => ({
  [HOLDS]: snapshot,
  ...evidencePatch({
    rotation: { startedAt: NOW, count: 1, done: 0, readAt: NOW },
    seenAt,
    equal: { snapshot, fingerprint: 'f', summary: { sample: sampleOf(100), bytes: 2 ** 30 } },
  }),
});

const withOldData: readonly StagingState[] = [
  idle(holding('old')),
  idle({ [HOLDS]: 'old' }),
  idle({ ...holding('old'), [HOLDS]: undefined, [FILLING]: 'new' }),
  idle(holding('old'), { unsuitable: 'resized' }),
  busyState(object({ annotations: holding('old') }), object({ deletionTimestamp: ago(3) }), false),
  handOverStage(marked(STAGED, 'Bound', 'old', 11), object()),
  unclaimed(SHOP, 'Available', 'old', 11),
];

test.each(PURPOSES)('%s never overwrites or deletes a volume from before an unconfirmed loss', (purpose) => {
  for (const state of withOldData) {
    const { kind } = nextAction(state, { ...goalFor(purpose), lastGood: 'point-1' }, NOW);
    expect(['SetAside', 'DeleteClaim', 'ReportAbsent']).toContain(kind);
  }
});

test('a hand-over never deletes a volume that was set aside, and never creates one', () => {
  const goal = { ...goalFor('HandOver'), sameAs: 'old', isSetAside: true };
  for (const state of [...withOldData, { kind: 'Absent' } as const])
    expect(['AdoptSnapshot', 'StartPod', 'ReportAbsent']).toContain(nextAction(state, goal, NOW).kind);
});

test('the volume that takes the place of one that was set aside is refreshed, until another loss', () => {
  const state = idle({ ...holding('old'), [AFTER_LOSS_ANNOTATION]: 'point-1' });
  const during = (lastGood: string) => nextAction(state, { ...goalFor('Refresh'), lastGood }, NOW).kind;
  expect([during('point-1'), during('point-9')]).toEqual(['StartPod', 'SetAside']);
});

test.each<[string, StagingState, number, string]>([
  ['an emptied copy', idle(holding('old')), 0, 'SetAside'],
  ['a copy with as many files', idle(holding('old')), 100, 'StartPod'],
  ['a volume on a cordoned node', idle(holding('new'), { unsuitable: 'no node' }), 100, 'SetAside'],
])('a hand-over that knows of no loss meets %s', (_, state, files, kind) => {
  expect(nextAction(state, { ...goalFor('HandOver'), sample: sampleOf(files) }, NOW).kind).toBe(kind);
});

test('a volume with the right snapshot is compared unless it was seen recently', () => {
  const reread = { since: NOW, period: minutes(10_000), seenSince: instant(NOW - minutes(50)) };
  const after = (age: number) =>
    nextAction(idle(holding('new', NOW - minutes(age))), { ...goalFor('Refresh'), reread }, NOW).kind;
  expect([after(49), after(51), after(-60)]).toEqual(['ReportFilled', 'StartPod', 'StartPod']);
});

test('a volume from after one loss survives a second if it is the only copy, or if that has its own finding', () => {
  const annotations = { ...holding('old'), [AFTER_LOSS_ANNOTATION]: 'point-1' };
  const goal = { ...goalFor('Refresh'), lastGood: 'point-1', sample: sampleOf(0) };

  expect(nextAction(idle(annotations), goal, NOW).kind).toBe('StartPod');
  expect(nextAction(idle(annotations), { ...goal, isOnlyCopy: true }, NOW).kind).toBe('SetAside');
  expect(predatesLoss(object({ annotations }), ['point-1', 'point-9'])).toBe(true);
});

test.each([
  ['new', 'newer', 'DeletePod'],
  ['new', 'new', 'AwaitResult'],
  ['old', 'newer', 'AwaitResult'],
])('a hand-over of new meets a refresh from %s to %s', (held, filling, kind) => {
  const staged = object({ annotations: { ...holding(held), [FILLING]: filling } });
  const state = busyState(staged, object({}, { status: { phase: 'Running' } }), false);
  expect(nextAction(state, goalFor('HandOver'), NOW).kind).toBe(kind);
});

test.each([
  ['a background check', 'new', {}, 'DeletePod'],
  ['its own comparison', 'new', { [COMPARED]: 'started' }, 'AwaitResult'],
  ['a refresh that may still finish', 'old', {}, 'AwaitResult'],
])('a hand-over without the store meets %s', (_what, held, journal, kind) => {
  const staged = object({ annotations: { ...holding(held), [FILLING]: 'new', ...journal } });
  const state = busyState(staged, object({}, { status: { phase: 'Running' } }), false);
  expect(nextAction(state, { ...goalFor('HandOver'), isStoreDown: true }, NOW).kind).toBe(kind);
});

test.each([
  ['another snapshot', idle({ [HOLDS]: 'old' }), 'Refresh', 'StartPod'],
  ['the snapshot', idle({ [HOLDS]: 'new' }), 'Refresh', 'ReportFilled'],
  ['a compared volume', idle({ [HOLDS]: 'new', [COMPARED]: ago(1) }), 'HandOver', 'DeletePod'],
  ['a resized PVC', idle({}, { unsuitable: 'resized' }), 'Refresh', 'DeletePod'],
] as const)(
  'a waiting Pod gets the next task, and goes before any other use: %s',
  (_what, state, purpose, kind) => {
    expect(nextAction({ ...state, waiting: object() }, goalFor(purpose), NOW).kind).toBe(kind);
  },
);

test.each([
  ['a refresh with changes', 'old', 'Refresh', 'DeletePod'],
  ['a refresh without any', 'new', 'Refresh', 'ReportFilled'],
  ['a failover', 'new', 'HandOver', 'StartPod'],
] as const)(
  'a waiting Pod that is over an hour old is replaced only for a refresh task: %s',
  (_what, holds, purpose, kind) => {
    const waiting = object({ annotations: { [STARTED_ANNOTATION]: ago(61) } });

    expect(nextAction({ ...idle({ [HOLDS]: holds }), waiting }, goalFor(purpose), NOW).kind).toBe(kind);
  },
);

test.each([
  ['the task that the journal awaits', 2, { [FILLING]: 'new' }, false],
  ['an earlier task, because the next never arrived', 1, { [FILLING]: 'new' }, true],
  ['a task that is recorded', 2, {}, true],
  ['its only task, in an earlier image', undefined, { [FILLING]: 'new' }, false],
])('the last result of a waiting Pod counts once: %s', (_what, taskId, journal, expected) => {
  const terminated = { reason: 'Completed', message: JSON.stringify({ kind: 'Checked', taskId }) };
  const pod = object(
    { labels: { 'antipode.dev/waits': 'true' } },
    { status: { containerStatuses: [{ name: 'mover', state: { terminated } }] } },
  );
  const evidence = evidencePatch({ rotation: firstRotation(NOW), startedAt: 2 });

  expect(isSpent(pod, object({ annotations: { ...journal, ...evidence } }))).toBe(expected);
});
