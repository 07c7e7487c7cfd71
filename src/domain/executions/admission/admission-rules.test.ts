/** Every user of the admission rules agrees with the operator. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  ago,
  anExecution,
  aScenario,
  type ConditionShorthand,
  NOW,
  point,
} from '../../../../test/support/overview/fixtures.ts';
import { plan } from '../../../../test/support/report/execution.ts';
import { type DRScenarioStatus, drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { Verdict } from '../../../api/v1alpha1/region-health.ts';
import { blocks } from '../../records/journal/plan-kind.ts';
import { gatherScenarioFacts } from '../../records/scenario/facts.ts';
import { expectedRefusal } from '../../views/overview/previews.ts';
import { decideFailover } from '../failover-queue/automatic-failover.ts';
import { placementAfter } from '../fencing/placement.ts';
import { attemptedAfter } from '../fencing/unfenced-regions.ts';
import { type AdmissionFacts, regionFactsOf, scenarioFactsOf } from './admission-facts.ts';
import { admit, violationsOf } from './admit.ts';

/** Most generated worlds have few problems, so that the first violated rule does not hide the others. */
const mostly = <Value>(usual: Value, ...others: readonly Value[]): fc.Arbitrary<Value> =>
  fc.oneof(
    { weight: 4, arbitrary: fc.constant(usual) },
    { weight: 1, arbitrary: fc.constantFrom(...others) },
  );

const verdicts = mostly<Verdict>('Healthy', 'Failed', 'Failed', 'Degraded', 'Unreachable', 'Unknown');
const kinds = fc.constantFrom('Failover', 'Failover', 'Switchover', 'Failback', 'Restore', 'Test');

const worlds = fc
  .record({
    ages: mostly([100, 30], [], [7200], [-7200]),
    address: mostly('192.0.2.2', 'lb.example.com'),
    waitPeriod: mostly(undefined, '1h'),
    hasVanished: mostly(false, true),
    hasEmptyVolume: mostly(false, true),
    lastCaptureMillis: mostly(1000, 3_600_000),
    conditions: mostly<ConditionShorthand[]>(
      [],
      [['Closable', 'MayNotFence']],
      [['Replicated', 'CaptureFailed']],
    ),
    earlier: fc.constantFrom(undefined, undefined, 'Succeeded', 'Failed'),
    leaveOut: mostly([], ['ConfigMap/shop/web']),
    isReversed: fc.boolean(),
    last: fc.record({ kind: kinds, phase: fc.constantFrom('Refused', 'Pending', 'Running') }),
    west: verdicts,
    north: verdicts,
  })
  .map((world) => {
    const spec = drScenarioSpec.parse({
      ...aScenario().spec,
      failover: { mode: 'Automatic', waitPeriod: world.waitPeriod },
      dns: {
        records: [
          {
            hostname: 'shop.example.com',
            source: { addresses: ['192.0.2.1'] },
            recovery: { addresses: [world.address] },
          },
        ],
      },
    });
    const history = world.earlier === undefined ? [] : [earlierFailover(world.earlier, world.leaveOut)];
    const placement = placementAfter(undefined, history, 'u');
    const reversed = world.isReversed ? { home: 'west', away: 'north', strangers: [] } : undefined;
    const status: DRScenarioStatus = {
      acceptedSpec: spec,
      activeRegion: placement?.active.region ?? 'west',
      placement: placement && { ...placement, reversed },
      attemptedPlacement: attemptedAfter({ placement }, history, 'u'),
      recoveryPoints: world.ages.map((age, index) => ({
        ...point,
        name: `p${index}`,
        capturedAt: ago(age),
        confirmedAt: ago(age),
        verifiedAt: ago(age),
      })),
      replication: { lastCaptureMillis: world.lastCaptureMillis },
      ...(world.hasVanished && { vanished: { point: 'p0', message: 'most objects are gone' } }),
      volumes: world.hasEmptyVolume
        ? [{ claim: 'PersistentVolumeClaim/shop/db', strategy: 'Exclude', reason: 'no method' }]
        : [],
    };
    const conditions: ConditionShorthand[] = [['Closable', 'MayFence', 'True'], ...world.conditions];
    return {
      scenario: { ...aScenario(status, conditions), uid: 'u', spec },
      executions: [...history, anExecution(world.last.kind, { phase: world.last.phase })],
      regions: (['west', 'north'] as const).map((name) => ({
        name,
        status: { verdict: world[name], verdictSince: ago(0) },
      })),
    };
  });

type World = typeof worlds extends fc.Arbitrary<infer Value> ? Value : never;

const side = (region: string) => ({ region, namespaces: ['shop'] });

function earlierFailover(phase: 'Succeeded' | 'Failed', leaveOut: string[]) {
  const move = { epoch: 3, from: side('west'), to: side('north') };
  const execution = anExecution('Failover', {
    phase,
    startedAt: ago(20),
    finishedAt: ago(10),
    plan: {
      ...plan,
      scenarioUid: 'u',
      sourceRegion: 'west',
      recoveryRegion: 'north',
      recoveryPoint: 'p1',
      move,
    },
    steps: [
      { id: 'restore/Deployment.apps/shop/web', kind: 'Restore', phase, attempts: 1, startedAt: ago(20) },
    ],
  });
  return { ...execution, name: 'earlier', spec: { ...execution.spec, leaveOut } };
}

/** The operator sees every execution and both regions, and a point that only the store has. */
function operatorFacts({ scenario, executions, regions }: World, spec: AdmissionFacts['spec']) {
  const known = scenarioFactsOf(scenario, executions, spec);
  const { acceptedSpec = scenario.spec } = known;
  const health = ({ region }: { region: string }) =>
    regionFactsOf(regions.find(({ name }) => name === region)?.status ?? {}, undefined);
  const found = [{ ...point, name: 'stored', sourceRegion: acceptedSpec.source.region }];
  return {
    spec,
    automatic: false,
    scenario: { ...known, acceptedSpec, found },
    running: executions.filter(blocks(spec.kind)).map(({ name }) => name),
    source: health(acceptedSpec.source),
    recovery: health(acceptedSpec.recovery),
    now: NOW,
  };
}

it('a scenario is Armed exactly if a failover would be admitted when its source fails', async () => {
  const outcomes = new Set<string>();
  await fc.assert(
    fc.property(worlds, (world) => {
      const facts = operatorFacts(world, anExecution('Failover', {}).spec);
      fc.pre(facts.source.verdict !== 'Failed');

      const { kind } = decideFailover({
        ...facts,
        ...facts.scenario,
        scenarioName: 'shop',
        spec: facts.scenario.acceptedSpec,
        existing: new Map(),
      });
      const admission = admit({
        ...facts,
        automatic: true,
        running: [],
        source: { ...facts.source, verdict: 'Failed' },
      });

      expect(kind === 'armed').toBe(admission.kind === 'admitted');
      outcomes.add(admission.kind === 'refused' ? admission.rule : kind);
    }),
    { numRuns: 500 },
  );
  expect([...outcomes]).toEqual(expect.arrayContaining(['armed', 'DNSTypesMixed', 'MaxDataLoss']));
});

it('no client blocks a request that the operator admits or lets wait', async () => {
  const requests = fc.record({
    scenario: fc.constant('shop'),
    reason: fc.constant(''),
    kind: kinds,
    recoveryPoint: mostly('latest', 'p0', 'stored'),
    from: mostly(undefined, 'west', 'north'),
    skipPreflight: fc.boolean(),
  });
  const blocked = new Set<string>();
  await fc.assert(
    fc.property(worlds, requests, fc.boolean(), (world, request, mayReadRegions) => {
      const visible = { ...world, now: NOW, scenarios: [], regions: mayReadRegions ? world.regions : [] };

      const refusal = expectedRefusal(gatherScenarioFacts(world.scenario, visible), request);

      if (refusal === undefined) return;
      // Waiting for a point does not help a request that breaks a later rule.
      const first = violationsOf(operatorFacts(world, request)).find(
        ({ rule, isTemporary }) => rule !== 'NoVerifiedRecoveryPoint' || isTemporary !== true,
      );
      expect(first).toBeDefined();
      expect(first).not.toHaveProperty('isTemporary');
      blocked.add(refusal.rule);
    }),
    { numRuns: 2000 },
  );
  expect([...blocked]).toEqual(
    expect.arrayContaining(['OneExecutionAtATime', 'AlreadyFailedOver', 'MuchVanished', 'CaptureTooSlow']),
  );
});
