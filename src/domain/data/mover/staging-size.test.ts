import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { instant, minutes, seconds } from '../../base/time.ts';
import { COMPARED_ANNOTATION as COMPARED, HOLDS_ANNOTATION as HOLDS } from './fill-journal.ts';
import type { StagingGoal } from './staging-action.ts';
import { nextInSuccession, type Succession } from './staging-size.ts';
import { idleState } from './staging-state.ts';

const pvc = (name: string, annotations = {}, phase = 'Bound') =>
  anObject('PersistentVolumeClaim', `antipode-data/${name}`, {
    metadata: { annotations },
    status: { phase },
  });
const idle = (staged: ReturnType<typeof pvc>, unsuitable?: string) =>
  idleState(staged, anObject('PersistentVolume', 'disk'), { unsuitable });
const complete = { [HOLDS]: 'new' };
const [fine, wrong] = [idle(pvc('old', complete)), idle(pvc('old', complete), 'no node')];
const [empty, filled] = [idle(pvc('next')), idle(pvc('next', complete))];
const pending = (kind: 'PodStarting' | 'PodOverdue', age = minutes(2)) =>
  ({ kind, age, staged: pvc('next'), pod: anObject('Pod', 'antipode-data/next') }) as const;
const outdated = { current: fine, outdated: 'resized' };

test.for<[string, StagingGoal['purpose'], Succession, string]>([
  ['a wrong volume gets a successor', 'Refresh', { current: wrong }, 'CreateClaim old'],
  ['which is filled', 'Refresh', { current: wrong, successor: empty }, 'StartPod next'],
  ['or fails', 'Refresh', { current: wrong, successor: pending('PodOverdue') }, 'GiveUpStart next'],
  [
    'or becomes wrong',
    'Refresh',
    { current: wrong, successor: idle(pvc('next'), 'resized') },
    'Replace next',
  ],
  ['and takes over when complete', 'Refresh', { current: wrong, successor: filled }, 'Replace old'],
  [
    'or when storage leaves no choice',
    'Refresh',
    { current: wrong, successor: pending('PodOverdue'), mustMakeRoom: true },
    'Replace old',
  ],
  ['an empty volume needs no successor', 'Refresh', { current: idle(pvc('old'), 'no node') }, 'Replace old'],
  ['nor does a lost one', 'Refresh', { current: idle(pvc('old', complete, 'Lost'), 'lost') }, 'Replace old'],
  ['a change is reverted', 'Refresh', { current: fine, successor: empty }, 'DropSuccessor next'],
  [
    'a usable volume is refreshed first',
    'Refresh',
    { ...outdated, current: idle(pvc('old', { [HOLDS]: 'last' })) },
    'StartPod old',
  ],
  [
    'and then replaced',
    'Refresh',
    { ...outdated, successor: pending('PodStarting', seconds(5)) },
    'AwaitStart next',
  ],
  [
    'but counts while that is stuck',
    'Refresh',
    { ...outdated, successor: pending('PodStarting') },
    'ReportFilled old',
  ],
  [
    'an overdue Pod of an earlier refresh is retried',
    'Refresh',
    { ...outdated, successor: pending('PodOverdue', minutes(9)) },
    'DeletePod next',
  ],
  [
    'but not one of this refresh',
    'Refresh',
    { ...outdated, successor: pending('PodOverdue', seconds(45)) },
    'ReportFilled old',
  ],
  ['a planned move deletes nothing complete', 'Compare', { current: wrong }, 'ReportAbsent'],
  [
    'a failover takes the usable volume',
    'HandOver',
    { ...outdated, current: idle(pvc('old', { ...complete, [COMPARED]: 'skip' })), successor: empty },
    'DropSuccessor next',
  ],
  [
    'and otherwise sets it aside',
    'HandOver',
    { current: idle(pvc('old', { ...complete, [COMPARED]: 'started' }), 'no node'), successor: empty },
    'SetAside old',
  ],
])('%s', ([, purpose, succession, expected]) => {
  const goal = {
    purpose,
    snapshot: 'new',
    pointSnapshot: 'new',
    isForHandOver: purpose !== 'Refresh',
    bytes: 1,
    claim: 'shop/data',
    reread: purpose === 'Refresh' ? { since: instant(minutes(-5)), period: minutes(600) } : undefined,
    lastGood: undefined,
    isSetAside: false,
  };
  const action = nextInSuccession(succession, goal, instant(0));
  const subject =
    ('staged' in action && action.staged) ||
    ('succeeds' in action && action.succeeds) ||
    ('journal' in action && action.journal);

  expect(subject ? `${action.kind} ${subject.metadata.name}` : action.kind).toBe(expected);
});
