import { describe, expect, it } from 'vitest';
import { aScenarioInputs, shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { instant, type Tick } from '../../../domain/base/time.ts';
import { NO_PAST_CAPTURES } from '../../../domain/executions/protection/past-captures.ts';
import type { StandbyReport } from '../../../replication/engine.ts';
import { decide } from '../decide.ts';
import type { ScenarioInputs } from '../inputs.ts';
import { type StandbyCache, type StandbyResult, standbyRequestOf } from './standby.ts';
import { standbyView } from './standby-view.ts';

const now = { tick: 0 as Tick, instant: instant(Date.parse('2026-03-01T12:00:00Z')) };
const time = '2026-03-01T11:59:50Z';
const recoveryPoint = { name: 'p1', capturedAt: time, verifiedAt: time, objects: 3, bytes: 1, digest: 'd' };
const kept = {
  region: 'eu-north',
  point: 'p0',
  at: time,
  objects: 3,
  applied: 3,
  heldBack: 0,
  heldBackWhy: [],
  drifted: 0,
  pruned: 0,
  differences: [],
};

const specWith = (replication: Partial<DRScenarioSpec['replication']>): DRScenarioSpec => ({
  ...shopSpec,
  replication: { ...shopSpec.replication, ...replication },
});
const warm = specWith({ standby: 'Warm' });

function inputs(spec: DRScenarioSpec, status: object = { recoveryPoint }): ScenarioInputs {
  const base = aScenarioInputs();
  if (base.parsed.kind === 'invalid') throw new Error(base.parsed.message);
  return { ...base, parsed: { ...base.parsed, spec, status: { ...base.parsed.status, ...status } } };
}
const decided = (from: ScenarioInputs) => decide(from, NO_PAST_CAPTURES, now);
const requestOf = (from: ScenarioInputs) => standbyRequestOf(from, decided(from), undefined);

function cacheOf(from: ScenarioInputs, answer: StandbyResult): StandbyCache {
  const request = requestOf(from);
  if (request === undefined) throw new Error('nothing is requested');
  return { answer, request, at: now.instant, tick: now.tick, kinds: undefined };
}

const report: StandbyReport = {
  objects: 3,
  applied: 2,
  heldBack: new Map([['it would run', 1]]),
  repaired: [],
  pruned: [],
  differences: [],
  collisions: [],
  inUse: [],
  kinds: new Set(),
};
const viewOf = (from: ScenarioInputs, changes: Partial<StandbyReport>) =>
  standbyView(
    from,
    decided(from),
    cacheOf(from, { kind: 'kept', point: 'p1', report: { ...report, ...changes } }),
  );

describe('the request for a standby', () => {
  it('exists when a standby is configured and there is a point', () => {
    expect(requestOf(inputs(warm))).toMatchObject({ kind: 'keep', point: 'p1', region: 'eu-north' });
    expect(requestOf(inputs(warm, {}))).toBeUndefined();
    expect(requestOf(inputs(shopSpec))).toBeUndefined();
  });

  it('removes the standby when it is disabled, the region changes, or the engine cannot activate it', () => {
    const end = { kind: 'end', region: 'eu-north' };
    expect(requestOf(inputs(shopSpec, { recoveryPoint, standby: kept }))).toMatchObject(end);
    const velero = specWith({ standby: 'Warm', engine: 'velero' });
    expect(requestOf(inputs(velero, { recoveryPoint, standby: kept }))).toMatchObject(end);
    const elsewhere = { ...kept, region: 'eu-south' };
    expect(requestOf(inputs(warm, { recoveryPoint, standby: elsewhere }))).toMatchObject({
      kind: 'end',
      region: 'eu-south',
    });
  });

  it('is withdrawn when a failover is imminent, running or finished', () => {
    const unreachable = new Map(inputs(warm).regions);
    const source = unreachable.get(warm.source.region);
    if (source === undefined) throw new Error('the test has no source');
    unreachable.set(warm.source.region, { ...source, verdict: 'Unreachable' });
    expect(requestOf({ ...inputs(warm), regions: unreachable })).toBeUndefined();
    const execution = {
      name: 'go',
      spec: { scenario: 'shop', kind: 'Failover' as const, recoveryPoint: 'latest', reason: '' },
      status: { phase: 'Running' as const },
    };
    expect(requestOf({ ...inputs(warm), executions: [execution] })).toBeUndefined();
    const moved = inputs(warm, { recoveryPoint, standby: kept, activeRegion: 'eu-north' });
    expect(requestOf(moved)).toBeUndefined();
    expect(standbyView(moved, decided(moved), undefined).status).toBeUndefined();
  });
});

describe('the standby status', () => {
  it('counts applied and held-back objects', () => {
    const { status, condition } = viewOf(inputs(warm), {});
    expect(status).toMatchObject({ point: 'p1', objects: 3, applied: 2, heldBack: 1, differences: [] });
    expect(condition).toMatchObject({ status: 'True', reason: 'StandbyApplied' });
    expect(condition?.message).toContain('1 are created only on failover');
  });

  it.each([
    ['StandbyCollision', { collisions: [{ object: 'Secret/shop/db', message: 'is not ours' }] }],
    ['StandbyInUse', { inUse: ['Secret/shop/db'] }],
    ['StandbyIncomplete', { differences: [{ object: 'Secret/shop/db', message: 'was refused' }] }],
  ])('%s names the object', (reason, changes) => {
    const { condition } = viewOf(inputs(warm), changes);
    expect(condition).toMatchObject({ status: 'False', reason });
    expect(condition?.message).toContain('Secret/shop/db');
  });

  it('lists sixteen differences at most', () => {
    const differences = Array.from({ length: 40 }, (_, index) => ({ object: `o${index}`, message: 'm' }));
    expect(viewOf(inputs(warm), { differences }).status?.differences.length).toBe(16);
  });

  it('is unchanged while the result is unknown, and the condition gives the reason', () => {
    const from = inputs(warm, { recoveryPoint, standby: kept });
    const cache = cacheOf(from, { kind: 'unknown', message: 'eu-north does not answer' });
    const { status, condition } = standbyView(from, decided(from), cache);
    expect(status).toEqual(kept);
    expect(condition).toMatchObject({ status: 'Unknown', reason: 'StandbyUnknown' });
  });

  it('is absent if no standby was ever configured, and after its removal', () => {
    expect(standbyView(inputs(shopSpec), decided(inputs(shopSpec)), undefined)).toEqual({
      status: undefined,
      condition: undefined,
    });
    const from = inputs(shopSpec, { recoveryPoint, standby: kept });
    expect(standbyView(from, decided(from), undefined).status).toEqual(kept);
    const removal = { removed: ['Secret/shop/db'], problems: [] };
    expect(
      standbyView(from, decided(from), cacheOf(from, { kind: 'ended', removal })).status,
    ).toBeUndefined();
  });

  it('remains until the removal succeeds', () => {
    const from = inputs(shopSpec, { recoveryPoint, standby: kept });
    const problems = [{ object: 'Secret/shop/db', message: 'may not be deleted' }];
    const cache = cacheOf(from, { kind: 'ended', removal: { removed: [], problems } });
    const { status, condition } = standbyView(from, decided(from), cache);
    expect(status).toEqual(kept);
    expect(condition).toMatchObject({ status: 'False', reason: 'StandbyIncomplete' });
  });

  it('is refused for an engine that cannot start it', () => {
    const from = inputs(specWith({ standby: 'Warm', engine: 'velero' }));
    expect(standbyView(from, decided(from), undefined).condition?.reason).toBe('StandbyUnsupported');
  });
});

it('removes the standby of a scenario that is taken over, but not of one that is only suspended', () => {
  const [spec, status] = [
    { ...warm, suspend: true },
    { recoveryPoint, standby: kept },
  ];
  const ownership = { state: 'TakenOver', since: time, message: '' };

  expect(requestOf(inputs(spec, status))).toBeUndefined();
  expect(requestOf(inputs(spec, { ...status, ownership }))?.kind).toBe('end');
});
