import { expect, test } from 'vitest';
import { openPoint, scenarioSpec, worldOf } from '../../../../test/support/dr-execution/world.ts';
import { drExecutionSpec } from '../../../api/v1alpha1/dr-execution.ts';
import type { FenceStatus } from '../../../api/v1alpha1/dr-scenario-fencing.ts';
import type { Placement, Side } from '../../../api/v1alpha1/placement.ts';
import { instant } from '../../../domain/base/time.ts';
import type { Unfinished } from '../../../domain/executions/admission/resume.ts';
import { placementAt } from '../../../domain/executions/fencing/epochs.ts';
import { transformedPoint } from '../../../replication/points/transformed-point.ts';
import { planMove } from './plan-move.ts';

const from = { region: 'eu-west', namespaces: ['shop'] };
const to = { ...from, region: 'eu-north' };
const placement: Placement = { epoch: 3, state: 'Whole', startedAt: '', active: from, left: to };
const partly: Placement = { epoch: 6, state: 'Partial', startedAt: '', active: to };
const unfinished: Unfinished = {
  plan: { ...worldOf([]).plan, move: { epoch: 6, from, to, returns: true } },
  steps: [],
  startedAt: '',
};

const firstAttempt = { ...unfinished, plan: { ...unfinished.plan, move: { epoch: 6, from, to } } };
const ofOlderPoint = { ...firstAttempt, plan: { ...firstAttempt.plan, pointDigest: 'older' } };

interface Before {
  /** Whether the source answers. */
  readonly answers?: true;
  /** The source has a fence agent, and the access rules allow or forbid a fence there. */
  readonly mayFenceSource?: boolean;
  readonly recoveryPoint?: string;
  readonly unfenced?: readonly Side[];
  readonly closable?: boolean;
  /** What the scenario last read in its source. */
  readonly inSource?: Omit<FenceStatus, 'region'>;
  readonly placement?: Placement;
  readonly attempted?: Placement;
  readonly unfinished?: Unfinished;
  /** The state of the target's fence. */
  readonly state?: FenceStatus['state'];
}

function planned(kind: string, before: Before) {
  const region = { verdict: 'Healthy', since: undefined, message: '' } as const;
  const { mayFenceSource } = before;
  const agent = mayFenceSource !== undefined && { isSelfFencing: true, clusterUid: 'uid' };
  const facts = {
    spec: drExecutionSpec.parse({ scenario: 'shop', kind, recoveryPoint: before.recoveryPoint }),
    automatic: false,
    scenario: {
      acceptedSpec: scenarioSpec,
      activeRegion: from.region,
      points: [],
      unfinished: before.unfinished,
    },
    running: [],
    source: { ...region, isUnreachable: before.answers !== true, ...agent },
    recovery: region,
    now: instant(0),
  };
  const fences = [
    { region: to.region, closable: before.closable ?? true, state: before.state },
    ...(before.inSource ? [{ region: scenarioSpec.source.region, ...before.inSource }] : []),
  ];
  const whereabouts = {
    epoch: 12,
    placement: before.placement,
    attempted: before.attempted,
    fences,
    unfenced: before.unfenced ?? [],
  };
  const world = { facts, whereabouts, mayFenceSource, executionUid: '', scenarioUid: '', names: [] };
  return planMove(world, scenarioSpec, transformedPoint(openPoint(), []));
}

test.each<[string, string, string, Before]>([
  ['Failover', 'to a new region', '', {}],
  ['Failover', 'from a source that answers', 'close capture', { answers: true }],
  ['Failover', 'from a cut-off source that it has never read', 'self-fence', { mayFenceSource: true }],
  ['Failover', 'from such a source that it may not fence', '', { mayFenceSource: false }],
  [
    'Failover',
    'from a cut-off source whose access rule was revoked',
    '',
    { inSource: { closable: true }, mayFenceSource: false },
  ],
  [
    'Failover',
    'from one whose access rule was added',
    'self-fence',
    { inSource: { closable: false, lacks: [] }, mayFenceSource: true },
  ],
  [
    'Failover',
    'from one without bothWays',
    '',
    { inSource: { closable: false, lacks: ['bothWays'] }, mayFenceSource: true },
  ],
  ['Failover', 'to an earlier point', 'close', { answers: true, recoveryPoint: 'earlier' }],
  [
    'Failover',
    'whose target already runs',
    'close',
    { answers: true, unfinished: firstAttempt, attempted: partly },
  ],
  [
    'Failover',
    'after the source was chosen again',
    'close capture clear open',
    { answers: true, unfinished: firstAttempt },
  ],
  ['Switchover', 'to a new region', 'close capture open', {}],
  ['Switchover', 'after a failover that failed', 'close capture clear open', { unfinished }],
  ['Failback', 'to a previously active region', 'close capture clear open', { placement, state: 'Closed' }],
  ['Failover', 'to a previously active region', 'clear open', { placement, state: 'Closed' }],
  ['Failover', 'that resumes another', '', { placement, unfinished, state: 'Open' }],
  ['Failover', 'that resumes the first attempt', '', { unfinished: firstAttempt, unfenced: [from, to] }],
  ['Failover', 'after an attempt from an older point', 'clear open', { unfinished: ofOlderPoint }],
  ['Failover', 'after an attempt whose execution was deleted', 'clear open', { unfenced: [from, to] }],
  ['Failover', 'from another point, without fencing,', '', { unfinished: ofOlderPoint, closable: false }],
  [
    'Failover',
    'from another point, to the active region,',
    '',
    { unfinished: ofOlderPoint, placement: partly },
  ],
  [
    'Failover',
    'whose earlier attempt has since been fenced',
    'clear open',
    { placement, unfinished, state: 'Closed' },
  ],
  [
    'Failover',
    'to the active region, which is still fenced,',
    'open',
    { placement: partly, unfinished, state: 'Closed' },
  ],
])('a %s %s has the steps [%s]', (kind, _, ids, before) => {
  expect(
    planned(kind, before)
      .steps.map(({ id }) => id)
      .join(' '),
  ).toBe(ids);
});

test.each<[string, Before, string | undefined]>([
  ['a stay in the source', { placement: { ...placement, startedAt: 'first' } }, undefined],
  ['a failed attempt', { placement, attempted: { ...partly, startedAt: 'first' } }, 'first'],
  ['two failed attempts', { attempted: { ...partly, startedAt: 'second', arrivedAt: 'first' } }, 'first'],
  ['a partial failover', { placement: { ...partly, startedAt: 'first' } }, 'first'],
])('after %s, a failover records since when the application is in its target', (_, before, arrivedAt) => {
  const { move } = planned('Failover', before);
  expect(placementAt('over', { move, execution: 'again', startedAt: 'now' }).arrivedAt).toBe(arrivedAt);
});
