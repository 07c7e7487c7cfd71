import { expect, it } from 'vitest';
import {
  ago,
  aScenario,
  type ConditionShorthand,
  NOW,
  point,
  proven,
  regions,
} from '../../../../test/support/overview/fixtures.ts';
import { type DRScenarioStatus, drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { transformsChecksumOf } from '../../data/transforms/checksum.ts';
import { gatherScenarioFacts } from '../../records/scenario/facts.ts';
import { predict, predictData } from './prediction.ts';

const newest = { ...point, name: 'p2', verifiedAt: ago(290), objectsDigest: 'new' };
const older = { ...newest, name: 'p0', capturedAt: ago(900), objectsDigest: 'old' };
const passed = { ...proven, objectsDigest: 'new' };
const refused: DRScenarioStatus = {
  feasibility: {
    findings: [{ object: 'Secret/shop/a', reason: 'RecoveryRefuses', message: 'no', remedy: 'fix' }],
  },
};

function outcomeOf(
  status: DRScenarioStatus,
  conditions: ConditionShorthand[] = [],
  recoveryPoint = 'latest',
) {
  const scenario = aScenario(
    { recoveryPoint: newest, recoveryPoints: [newest, older], proven: passed, ...status },
    [['Proven', 'TestPassed', 'True'], ...conditions],
  );
  const facts = gatherScenarioFacts(scenario, {
    now: NOW,
    regions: regions('west'),
    scenarios: [],
    executions: [],
  });
  return predict(facts, { kind: 'Failover', recoveryPoint }).outcome;
}

it.each<[string, string, DRScenarioStatus, ConditionShorthand[]]>([
  ['Tested', 'a test of the same objects', {}, []],
  ['Expected', 'a test that left out a kind', { proven: { ...passed, omitted: 'Ingress' } }, []],
  ['Expected', 'a test of other objects', { proven: { ...passed, objectsDigest: 'old' } }, []],
  ['Expected', 'a test by an earlier release', { proven: { ...proven, recoveryPoint: 'p2' } }, []],
  ['Expected', 'a test two years ago', { proven: { ...passed, at: ago(730 * 86_400) } }, []],
  ['Uncertain', 'a failed test', {}, [['Proven', 'ProofFailed']]],
  ['Uncertain', 'no dry run', {}, [['Feasible', 'NoDryRun', 'Unknown']]],
  ['Uncertain', 'a short RPO that hides the missing dry run', {}, [['Feasible', 'RPOTooShort']]],
  ['WillNotReturn', 'a finding, despite a test', refused, []],
])('predicts %s after %s', (outcome, _, status, conditions) => {
  expect(outcomeOf(status, conditions)).toBe(outcome);
});

it('judges the point of the chosen time', () => {
  expect(outcomeOf({}, [], ago(600))).toBe('Expected');
  expect(outcomeOf({ proven: { ...passed, objectsDigest: 'old' } }, [], ago(600))).toBe('Tested');
  expect(outcomeOf({ recoveryPoint: { ...newest, unmetNeeds: 'a Secret' } }, [], ago(600))).toBe('Expected');
  expect(outcomeOf(refused, [], ago(600))).toBe('Uncertain');
  expect(outcomeOf({}, [], ago(1000))).toBe('WillNotReturn');
});

it('withdraws Tested when the transforms are added, edited or removed', () => {
  const { spec } = aScenario();
  const mapped = (shop: string) =>
    drScenarioSpec.parse({
      ...spec,
      replication: { transforms: [{ name: 'map', namespaces: [{ from: 'shop', to: shop }] }] },
    });
  const tested = { ...passed, transformsChecksum: transformsChecksumOf(mapped('a')) };

  expect(outcomeOf({ proven: tested, acceptedSpec: mapped('a') })).toBe('Tested');
  expect(outcomeOf({ proven: tested, acceptedSpec: mapped('b') })).toBe('Expected');
  expect(outcomeOf({ proven: tested })).toBe('Expected');
  expect(outcomeOf({ acceptedSpec: mapped('a') })).toBe('Expected');
});

it.each<[string, DRScenarioStatus, object]>([
  [
    'data outside PVCs',
    { uncopiedData: [{ workload: 'Pod/shop/db', volume: 'data', kind: 'EmptyDir' }] },
    {},
  ],
  ['a damaged copy', {}, { damage: 'a pack is missing', damagedClaims: ['shop/db'] }],
])('the data of an earlier point is incomplete with %s, like its loss', (_, status, fields) => {
  const world = { now: NOW, regions: regions(), scenarios: [], executions: [] };
  const facts = gatherScenarioFacts(aScenario({ recoveryPoint: newest, ...status }), world);

  expect(predictData(facts, { ...older, claims: 1, claimsWithData: 1, ...fields }, false)).toBe('Incomplete');
});
