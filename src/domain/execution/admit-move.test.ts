import { expect, test } from 'vitest';
import { drExecutionSpec } from '../../api/v1alpha1/dr-execution.ts';
import { drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { Verdict } from '../../api/v1alpha1/region-health.ts';
import { reversedSpec } from '../fencing/reverse.ts';
import { instant, toRfc3339 } from '../time.ts';
import type { ScenarioFacts } from './admit.ts';
import { admitMove } from './admit-move.ts';

const now = instant(1_800_000_000_000);
const acceptedSpec = drScenarioSpec.parse({
  source: { region: 'west' },
  recovery: { region: 'north' },
  objectives: { rpo: '1m', rto: '5m' },
  resources: { namespaces: ['shop'] },
});
const points = [
  { name: 'point', digest: 'sha256:0', capturedAt: toRfc3339(now), verifiedAt: toRfc3339(now) },
];
const home: ScenarioFacts = { acceptedSpec, activeRegion: 'west', points };
const away: ScenarioFacts = {
  acceptedSpec: reversedSpec(acceptedSpec, []),
  activeRegion: 'north',
  isReversed: true,
  points,
};
const region = (verdict: Verdict) => ({ verdict, since: now, message: 'as told' });

test.for<[string, string, object, ScenarioFacts, Verdict?]>([
  ['a Switchover from home', 'admitted', { kind: 'Switchover' }, home],
  ['a Failback from away', 'admitted', { kind: 'Failback' }, away],
  ['a Failover home from a region that is lost', 'admitted', { kind: 'Failover' }, away, 'Failed'],
  ['a Failover home that names the region it leaves', 'admitted', { kind: 'Failover', from: 'north' }, away],
  ['a Failover that needs no gate', 'admitted', { kind: 'Failover' }, { ...home, notClosable: 'read only' }],
  [
    'a Switchover whose final copy would time out',
    'CaptureTooSlow',
    { kind: 'Switchover' },
    { ...home, lastCaptureMillis: 301_000 },
  ],
  [
    'a Failover after a slow capture',
    'admitted',
    { kind: 'Failover' },
    { ...home, lastCaptureMillis: 301_000 },
  ],
  ['a Failover that is sent twice', 'AlreadyFailedOver', { kind: 'Failover' }, away],
  ['a Switchover that is sent twice', 'AlreadyFailedOver', { kind: 'Switchover' }, away],
  ['a Failback that is sent twice', 'RunsElsewhere', { kind: 'Failback' }, home],
  ['a move from where it does not run', 'RunsElsewhere', { kind: 'Failover', from: 'west' }, away],
  ['a move that Git applies anew', 'AlreadyRun', { kind: 'Failover' }, { ...home, hasRun: true }],
  [
    'a Failback before copying has turned round',
    'LastMoveUnsettled',
    { kind: 'Failback' },
    { ...home, activeRegion: 'north' },
  ],
  [
    'a Switchover to a region that still serves',
    'LastMoveUnsettled',
    { kind: 'Switchover' },
    { ...home, notFenced: 'silent' },
  ],
  [
    'a Switchover from a region that may only be read',
    'NotClosable',
    { kind: 'Switchover' },
    { ...home, notClosable: 'read only' },
  ],
  ['a Switchover from a region that is lost', 'NotClosable', { kind: 'Switchover' }, home, 'Failed'],
  [
    'a Switchover that would lose the data of a claim',
    'VolumeDataMissing',
    { kind: 'Switchover' },
    { ...home, atRisk: ['shop/db'] },
  ],
])('%s: %s', ([, expected, asked, scenario, verdict = 'Healthy']) => {
  const spec = drExecutionSpec.parse({ scenario: 'shop', ...asked });
  const answer = admitMove({
    spec,
    scenario,
    automatic: false,
    running: [],
    source: region(verdict),
    recovery: region('Healthy'),
    now,
  });
  expect(answer.kind === 'refused' ? answer.rule : answer.kind).toBe(expected);
});
