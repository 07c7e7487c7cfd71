import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { KubeObject } from '../../api/object.ts';
import { instant, minutes, toRfc3339 } from '../time.ts';
import {
  COMPARED_ANNOTATION as COMPARED,
  FILLING_ANNOTATION as FILLING,
  HANDOVER_ANNOTATION,
  HOLDS_ANNOTATION as HOLDS,
} from './fill-journal.ts';
import { MOVER_NAMESPACE } from './settings.ts';
import { nextAction, type StagingGoal } from './staging-action.ts';
import { busyState, handOverStage, idleState, type StagingState } from './staging-state.ts';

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
  startTimeout: minutes(5),
});

const object = (metadata: object = {}, rest: object = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Object',
  metadata: { name: 'a', ...metadata },
  ...rest,
});
const idle = (annotations: object, obstacles = {}) => idleState(object({ annotations }), object(), obstacles);
const busy = (phase: string, metadata = {}, lacksTask = false) =>
  busyState(object(), object(metadata, { status: { phase } }), lacksTask);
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
  ['a Pod without a task', busy('Pending', {}, true), 'DeletePod'],
  ['a running Pod', busy('Running'), 'AwaitResult'],
  ['a failed Pod', busy('Failed'), 'RecordResult'],
  ['a deleted Pod', busy('Failed', { deletionTimestamp: ago(1) }), 'AwaitPodDeletion'],
  ['a Pod on a lost node', busy('Running', { deletionTimestamp: ago(3) }), 'Replace'],
  ['a marked volume', handOverStage(marked(STAGED, 'Bound'), object()), 'ReportTaken', 'DeleteClaim'],
  ['a deleted PVC', unclaimed(STAGED, 'Bound'), 'ReportTaken', 'AwaitController'],
  ['a released volume', unclaimed(STAGED, 'Released'), 'ReportTaken', 'Reserve'],
  ['a new reservation', unclaimed(SHOP, 'Released'), 'ReportTaken', 'AwaitController'],
  ['a reservation for another PVC', unclaimed({ ...SHOP, name: 'b' }, 'Available'), 'ReportTaken', 'Reserve'],
  ['a reservation of another snapshot', unclaimed(SHOP, 'Available', 'old'), 'ReportTaken', 'Discard'],
  ['an old reservation', unclaimed(SHOP, 'Available', 'new', 11), 'Discard', 'ReportReserved'],
])('the next action of a refresh and of a hand-over, with %s', (_, state, refresh, handOver = refresh) => {
  expect(nextAction(state, goalFor('Refresh'), NOW).kind).toBe(refresh);
  expect(nextAction(state, goalFor('HandOver'), NOW).kind).toBe(handOver);
});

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

test('a volume that the application has had is never deleted or handed over again', () => {
  const phases = fc.constantFrom('Bound', 'Released', 'Available', 'Failed');
  fc.assert(
    fc.property(goals, phases, snapshots, fc.nat(20), (goal, phase, holds, age) => {
      const { kind } = nextAction(unclaimed({ ...SHOP, uid: '2' }, phase, holds, age), goal, NOW);
      expect(['Unmark', 'ReportTaken', 'ReportAbsent']).toContain(kind);
    }),
  );
});

test('a hand-over starts exactly if the volume has the snapshot, and was just compared or need not be', () => {
  fc.assert(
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
