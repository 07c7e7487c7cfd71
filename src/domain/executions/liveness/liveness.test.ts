import { describe, expect, it } from 'vitest';
import { ago, aLease, checkedRegion, NOW, writtenScenario } from '../../../../test/support/liveness.ts';
import { type LivenessFacts, leasesToRead, livenessOf, staleNotice } from './liveness.ts';

const judge = (facts: Partial<LivenessFacts>) =>
  livenessOf({ now: NOW, leases: [], regions: [], scenarios: [], ...facts });
const due = (seconds: number) => ({ replication: { nextAt: ago(seconds) } });
const rejected = { operator: undefined, conditions: [{ type: 'Accepted', status: 'False' }] };
const created = (seconds: number) => ({ metadata: { name: 'west', creationTimestamp: ago(seconds) } });
const hourly = { ...checkedRegion('west', 600), spec: { interval: '1h' } };

describe('livenessOf', () => {
  it.each<[string, string, Partial<LivenessFacts>]>([
    ['Unknown', 'nothing can be read', {}],
    ['Live', 'the Lease is renewed', { leases: [aLease(2)] }],
    ['Stale', 'the Lease has expired', { leases: [aLease(16)], regions: [checkedRegion('west', 16)] }],
    ['Stale', 'the Lease was released', { leases: [aLease(0, { holderIdentity: '' })] }],
    ['Live', "the leader's clock is behind", { leases: [aLease(2, { renewTime: ago(300) })] }],
    ['Stale', "a dead leader's clock was ahead", { leases: [aLease(120, { renewTime: ago(0) })] }],
    ['Unknown', "the API server's clock was set back", { leases: [aLease(-300)] }],
    ['Stale', 'a leader checks no region', { leases: [aLease(2)], regions: [checkedRegion('west', 120)] }],
    ['Live', 'a region was just checked', { regions: [checkedRegion('west', 40)] }],
    ['Stale', 'a region is overdue', { regions: [checkedRegion('west', 120)] }],
    [
      'Stale',
      'an earlier release stopped',
      { regions: [checkedRegion('west', 120, { operator: undefined })] },
    ],
    ['Live', 'a region has a long interval', { regions: [hourly] }],
    ['Unknown', 'the only region is invalid', { regions: [checkedRegion('west', 600, rejected)] }],
    ['Unknown', 'a region is new', { regions: [created(1)] }],
    ['Stale', 'a region was never checked', { regions: [created(120)] }],
    ['Stale', 'a capture is overdue', { scenarios: [writtenScenario(120, due(100))] }],
    ['Unknown', 'no capture is due yet', { scenarios: [writtenScenario(120, due(-100))] }],
    ['Stale', 'Protected has outlasted the RPO', { scenarios: [writtenScenario(600)] }],
    ['Unknown', 'a scenario is suspended', { scenarios: [writtenScenario(600, { phase: 'Suspended' })] }],
    [
      'Live',
      'a capture waits for another',
      { scenarios: [writtenScenario(120, due(100)), writtenScenario(5)] },
    ],
  ])('is %s when %s', (state, _, facts) => {
    expect(judge(facts).state).toBe(state);
  });

  it('blames a dead shard for its own regions only', () => {
    const west = checkedRegion('west', 20, { operator: { namespace: 'antipode-system', shard: 'a' } });
    const leases = [aLease(1), aLease(20, {}, 'antipode-shard-a')];

    const liveness = judge({ leases, regions: [west, checkedRegion('north', 1)] });

    expect(liveness.operators).toMatchObject([
      { state: 'Live', regions: ['north'] },
      { state: 'Stale', shard: 'a', regions: ['west'], silentMillis: 20_000 },
    ]);
    expect(staleNotice(liveness)?.consequence).toContain('west');
    expect(staleNotice(liveness)?.consequence).not.toContain('north');
  });

  it('reads the Lease of the operator that reports on a region, whatever its label says', () => {
    const region = checkedRegion('west', 1, { operator: { namespace: 'ops' } });
    const metadata = { ...region.metadata, labels: { 'antipode.dev/shard': 'removed' } };

    expect(leasesToRead([{ ...region, metadata }])).toEqual([{ namespace: 'ops', name: 'antipode' }]);
  });
});
