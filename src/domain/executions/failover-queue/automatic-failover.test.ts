import { describe, expect, it } from 'vitest';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { instant } from '../../base/time.ts';
import { decideFailover, executionName, type FailoverFacts } from './automatic-failover.ts';

const failedAt = instant(Date.parse('2026-03-01T12:00:00Z'));
const point = {
  name: 'p1',
  capturedAt: '2026-03-01T11:59:30Z',
  verifiedAt: '2026-03-01T11:59:31Z',
  digest: 'd',
};
const spec = drScenarioSpec.parse({
  source: { region: 'eu-west' },
  recovery: { region: 'eu-north' },
  objectives: { rpo: '1m', rto: '10m' },
  resources: { namespaces: ['shop'] },
  failover: { mode: 'Automatic' },
});
const lost: FailoverFacts = {
  scenarioName: 'shop',
  spec,
  activeRegion: 'eu-west',
  source: { verdict: 'Failed', since: failedAt, message: '2 of 3 zones failed' },
  recovery: { verdict: 'Healthy', since: undefined, message: '' },
  points: [point],
  running: [],
  existing: new Map(),
  now: failedAt,
};

describe('automatic failover', () => {
  it('starts one execution, named after the failure', () => {
    expect(decideFailover(lost)).toMatchObject({ kind: 'start', name: executionName('shop', failedAt) });
  });

  it('does not start a second one for the same failure', () => {
    const existing = new Map([[executionName('shop', failedAt), {}]]);
    expect(decideFailover({ ...lost, existing })).toMatchObject({ kind: 'started', phase: 'Pending' });
  });

  it('honours failover.waitPeriod after a move, and reports it in advance', () => {
    const moved = { name: 'home-1', endedAt: instant(failedAt - 59 * 60_000) };
    const quiet = { ...lost, moved, spec: { ...spec, failover: { ...spec.failover, waitPeriod: '1h' } } };
    const well = { ...quiet, source: { ...lost.source, verdict: 'Healthy' as const } };
    const message = expect.stringMatching(/until 2026-03-01T12:01:00.*home-1.*manually/);

    expect(decideFailover(well)).toEqual({ kind: 'withheld', message });
    expect(decideFailover(quiet)).toEqual({ kind: 'denied', rule: 'WaitPeriod', message });
    expect(decideFailover({ ...quiet, now: instant(failedAt + 60_000) }).kind).toBe('start');
    expect(decideFailover({ ...lost, moved }).kind).toBe('start');
  });

  it('does nothing in Manual mode', () => {
    const manual = { ...spec, failover: { ...spec.failover, mode: 'Manual' as const } };
    expect(decideFailover({ ...lost, spec: manual })).toEqual({ kind: 'manual' });
  });

  it.each(['Healthy', 'Degraded', 'Unreachable', 'Unknown'] as const)(
    'stays armed while the source is %s',
    (verdict) => {
      expect(decideFailover({ ...lost, source: { ...lost.source, verdict } })).toEqual({ kind: 'armed' });
    },
  );

  it('is withheld in advance, with the reason, when an outage would not start one', () => {
    const well = { ...lost, source: { ...lost.source, verdict: 'Healthy' as const } };
    const unproven = { ...well.source, withheld: 'probe shop-a has never passed' };
    expect(decideFailover({ ...well, source: unproven, atRisk: ['shop/db'] })).toEqual({
      kind: 'withheld',
      message: expect.stringMatching(/shop-a has never passed; .*shop\/db/),
    });
  });

  it('is denied when a PVC would be restored empty, even with the former setting', () => {
    const empty = { ...lost, atRisk: ['shop/db'] };
    expect(decideFailover(empty)).toMatchObject({ kind: 'denied', rule: 'VolumeDataMissing' });
    const allowing = { ...spec, failover: { ...spec.failover, allowEmptyVolumes: true } };
    expect(decideFailover({ ...empty, spec: allowing })).toMatchObject({ kind: 'denied' });
  });

  it('is denied when the volume data of every point is in another region', () => {
    expect(decideFailover({ ...lost, points: [{ ...point, dataRegion: 'eu-south' }] })).toMatchObject({
      kind: 'denied',
      rule: 'NoVerifiedRecoveryPoint',
      message: expect.stringContaining('eu-south'),
    });
  });

  it('is not armed while nothing is replicated from the active region', () => {
    expect(decideFailover({ ...lost, activeRegion: 'eu-north' })).toEqual({
      kind: 'withheld',
      message: expect.stringContaining('eu-north'),
    });
  });

  it.each<[string, Partial<FailoverFacts>]>([
    ['eu-north is Failed', { recovery: { ...lost.recovery, verdict: 'Failed' } }],
    ['no verified recovery point', { points: [] }],
    ['maxDataLoss', { now: instant(failedAt + 3_600_000) }],
  ])('is not armed if an outage could not be recovered from: %s', (cause, change) => {
    const decision = decideFailover({ ...lost, source: { ...lost.source, verdict: 'Healthy' }, ...change });
    expect(decision).toEqual({ kind: 'withheld', message: expect.stringContaining(cause) });
  });

  describe('that has failed', () => {
    const name = executionName('shop', failedAt);
    const endedWith = (reason: string) => ({
      phase: 'Failed' as const,
      startedAt: '2026-03-01T12:00:01Z',
      conditions: [
        {
          type: 'Complete',
          status: 'False' as const,
          reason,
          message: '',
          lastTransitionTime: '2026-03-01T12:05:01Z',
        },
      ],
    });
    const returned: FailoverFacts = {
      ...lost,
      recovery: { verdict: 'Healthy', since: instant(failedAt + 600_000), message: '' },
      existing: new Map([[name, endedWith('StepsFailed')]]),
      moved: { name, endedAt: instant(failedAt + 301_000) },
      now: instant(failedAt + 601_000),
    };

    it('is resumed when its target has returned, despite failover.waitPeriod', () => {
      const waiting = { ...spec, failover: { ...spec.failover, waitPeriod: '1h' } };
      expect(decideFailover({ ...returned, spec: waiting })).toMatchObject({
        kind: 'start',
        name: `${name}-2`,
        resumes: name,
      });
    });

    it.each<[string, Partial<FailoverFacts>]>([
      [
        'its target was available throughout',
        { recovery: { ...returned.recovery, since: instant(failedAt - 1) } },
      ],
      ['its target is still down', { recovery: { ...returned.recovery, verdict: 'Failed' } }],
      ['it was cancelled', { existing: new Map([[name, endedWith('Cancelled')]]) }],
      ['a manual execution followed', { moved: { name: 'manual', endedAt: failedAt } }],
      ['an administrator chose the active region', { isChosenManually: true }],
    ])('is not resumed if %s', (_, change) => {
      expect(decideFailover({ ...returned, ...change })).toMatchObject({ kind: 'started', name });
    });
  });

  it.each(['Failed', 'Unreachable', 'Unknown'] as const)(
    'is denied while the recovery region is %s',
    (verdict) => {
      const decision = decideFailover({ ...lost, recovery: { ...lost.recovery, verdict } });
      expect(decision).toMatchObject({ kind: 'denied', rule: 'RecoveryRegionUnhealthy' });
    },
  );

  it('is denied without a verified recovery point', () => {
    expect(decideFailover({ ...lost, points: [] })).toMatchObject({ rule: 'NoVerifiedRecoveryPoint' });
  });

  it('is denied when more would be lost than twice the RPO', () => {
    const old = { ...point, capturedAt: '2026-03-01T11:57:59Z' };
    expect(decideFailover({ ...lost, points: [old] })).toMatchObject({ kind: 'denied', rule: 'MaxDataLoss' });
  });

  it('is denied while another execution runs, and names it', () => {
    const decision = decideFailover({ ...lost, running: ['by-hand'] });
    expect(decision).toMatchObject({
      rule: 'OneExecutionAtATime',
      message: 'DRExecution by-hand is running on shop: wait for it to finish',
    });
  });
});
