import { describe, expect, it } from 'vitest';
import { anExecution, aRegion, aScenarioInputs, shopSpec } from '../../../test/support/dr-scenario/inputs.ts';
import { instant, millis, minutes, seconds, type Tick, tick } from '../../domain/base/time.ts';
import { afterAttempt, NO_PAST_CAPTURES } from '../../domain/executions/protection/past-captures.ts';
import { recordsKeyOf } from '../../domain/graph/dns/desired.ts';
import { type Decision, decide } from './decide.ts';

const now = { tick: 1_000_000 as Tick, instant: instant(Date.parse('2026-03-01T12:00:00Z')) };
const decideOn = (inputs: Parameters<typeof decide>[0], cache = NO_PAST_CAPTURES): Decision =>
  decide(inputs, cache, now);

describe('a scenario', () => {
  it('captures at once when this process has never captured it', () => {
    expect(decideOn(aScenarioInputs())).toMatchObject({
      acceptance: { kind: 'accepted' },
      activeRegion: 'eu-west',
      capture: { kind: 'now' },
    });
  });

  it('waits when a capture has just been made', () => {
    const cache = afterAttempt(
      NO_PAST_CAPTURES,
      { kind: 'succeeded', startedAt: now.tick, took: millis(0) },
      now.tick,
    );
    expect(decideOn(aScenarioInputs(), cache).capture).toMatchObject({ kind: 'wait' });
  });

  it.each([
    ['replaces a damaged newest point at once', '11:58:00', 'now'],
    ['waits once a capture has confirmed the point before the damaged one', '11:59:50', 'wait'],
  ])('%s', (_, confirmedAt, kind) => {
    const point = (sequence: number, time: string) => ({
      name: `point-${sequence}`,
      digest: `digest-${sequence}`,
      sequence,
      capturedAt: `2026-03-01T${time}Z`,
      objects: 1,
      bytes: 1,
    });
    const recoveryPoint = {
      ...point(1, '11:58:00'),
      verifiedAt: '2026-03-01T11:58:01Z',
      confirmedAt: `2026-03-01T${confirmedAt}Z`,
    };
    const recoveryPoints = [{ ...point(2, '11:59:00'), damage: 'its archive is missing' }, recoveryPoint];
    const inputs = aScenarioInputs({
      spec: { objectives: { rpo: '1h', rto: '10m' } },
      status: { recoveryPoint, recoveryPoints },
    });
    const ended = tick(now.tick - seconds(10));
    const attempt = { kind: 'succeeded', startedAt: ended, took: millis(0) } as const;

    expect(decideOn(inputs, afterAttempt(NO_PAST_CAPTURES, attempt, ended)).capture.kind).toBe(kind);
  });

  it.each([
    ['captures at once to publish an edited DNS record', '192.0.2.2', 'now'],
    ['waits once a capture has tried to publish its DNS records', '192.0.2.1', 'wait'],
  ])('%s', (_, address, kind) => {
    const withAddress = (source: string) => {
      const targets = { source: { addresses: [source] }, recovery: { addresses: ['198.51.100.1'] } };
      const dns = { records: [{ hostname: 'shop.example.com', ...targets }] };
      return aScenarioInputs({ spec: { objectives: { rpo: '1h', rto: '10m' }, dns } });
    };
    const { effectiveSpec } = decideOn(withAddress('192.0.2.1'));
    const ended = tick(now.tick - seconds(10));
    const dnsRecords = effectiveSpec && recordsKeyOf(effectiveSpec);
    const attempt = { kind: 'succeeded', startedAt: ended, took: millis(0), dnsRecords } as const;

    expect(decideOn(withAddress(address), afterAttempt(NO_PAST_CAPTURES, attempt, ended)).capture.kind).toBe(
      kind,
    );
  });

  it('captures just before an exclusion window, waits during it, and resumes when it ends', () => {
    const exclusionWindows = [{ from: '12:03', to: '13:00' }];
    const objectives = { rpo: '5m', rto: '10m' };
    const inputs = aScenarioInputs({ spec: { objectives, replication: { schedule: { exclusionWindows } } } });
    const at = (time: string, endedAt: string): Decision['capture'] => {
      const begin = now.instant;
      const since = (text: string): number => Date.parse(`2026-03-01T${text}Z`) - begin;
      const ended = tick(now.tick + since(endedAt));
      const took = seconds(10);
      const attempt = { kind: 'succeeded', startedAt: tick(ended - took), took } as const;
      const cache = afterAttempt(NO_PAST_CAPTURES, attempt, ended);
      const then = { tick: tick(now.tick + since(time)), instant: instant(begin + since(time)) };
      return decide(inputs, cache, then).capture;
    };

    const before = at('12:00:00', '12:00:00');
    expect(before).toMatchObject({ kind: 'wait', because: 'an exclusion window begins after it' });
    expect(before.kind === 'wait' && before.delay).toBeLessThanOrEqual(seconds(180 - 3 * 10));
    expect(at('12:02:40', '12:00:00')).toMatchObject({ kind: 'now' });
    const within = at('12:02:50', '12:02:50');
    expect(within).toMatchObject({ kind: 'wait', delay: seconds(57 * 60 + 10) });
    expect(within).toMatchObject({ because: 'waiting for an exclusion window to end' });
    expect(at('12:30:00', '12:02:50')).toMatchObject({ kind: 'wait', delay: minutes(30) });
    expect(at('13:00:00', '12:02:50')).toMatchObject({ kind: 'now' });
  });

  it('keeps the last accepted spec in effect when an edit names an unknown region', () => {
    const status = { acceptedSpec: shopSpec, acceptedGeneration: 1 };
    const decision = decideOn(aScenarioInputs({ spec: { recovery: { region: 'mars' } }, status }));
    expect(decision).toMatchObject({
      acceptance: { kind: 'rejected', reason: 'RegionNotFound' },
      acceptedGeneration: 1,
      effectiveSpec: { recovery: { region: 'eu-north' } },
      capture: { kind: 'now' },
    });
  });

  it('does nothing while no spec was ever accepted', () => {
    const decision = decideOn(aScenarioInputs({ spec: { recovery: { region: 'mars' } } }));
    expect(decision).toMatchObject({
      effectiveSpec: undefined,
      capture: { kind: 'held' },
      failover: { kind: 'manual' },
    });
  });

  it('does not capture while an execution runs', () => {
    const decision = decideOn(aScenarioInputs({ executions: [anExecution('x', { phase: 'Running' })] }));
    expect(decision.capture).toMatchObject({ kind: 'held', reason: 'ExecutionRunning' });
  });

  it('copies and starts nothing while suspended, and accepts an edit immediately', () => {
    const resources = { namespaces: ['crm'] };
    const failover = { mode: 'Automatic' };
    const status = { acceptedSpec: shopSpec, acceptedGeneration: 1 };
    const regions = new Map([
      ['eu-west', aRegion('eu-west-1', { verdict: 'Failed', since: now.instant })],
      ['eu-north', aRegion('eu-north-1')],
    ]);
    expect(
      decideOn(aScenarioInputs({ spec: { suspend: true, resources, failover }, status, regions })),
    ).toMatchObject({
      acceptedGeneration: 2,
      effectiveSpec: { resources },
      capture: { kind: 'held', reason: 'Suspended' },
      failover: { kind: 'withheld' },
    });
  });

  it('does not capture from a failed source', () => {
    const regions = new Map(aScenarioInputs().regions).set(
      'eu-west',
      aRegion('eu-west-1', { verdict: 'Failed' }),
    );
    expect(decideOn(aScenarioInputs({ regions })).capture).toMatchObject({
      kind: 'held',
      reason: 'SourceFailed',
    });
  });

  it('still tries to capture from a source whose control plane was unreachable at the last probe', () => {
    const regions = new Map(aScenarioInputs().regions).set(
      'eu-west',
      aRegion('eu-west-1', { verdict: 'Unreachable' }),
    );
    expect(decideOn(aScenarioInputs({ regions })).capture.kind).toBe('now');
  });

  describe('after a successful failover', () => {
    const plan = {
      scenarioUid: 'uid-1',
      sourceRegion: 'eu-west',
      recoveryRegion: 'eu-north',
      recoveryPoint: 'p',
      pointDigest: 'd',
      pointCapturedAt: '2026-03-01T11:59:00Z',
      store: { filesystem: { path: '/points' } },
      stepTimeout: '5m',
      dnsTimeout: '2m',
    };

    it('is active in the recovery region and captures no more', () => {
      const done = anExecution('x', { phase: 'Succeeded', finishedAt: '2026-03-01T11:00:00Z', plan });
      const decision = decideOn(aScenarioInputs({ executions: [done] }));
      expect(decision).toMatchObject({
        activeRegion: 'eu-north',
        capture: { kind: 'held', reason: 'FailedOver' },
      });
    });

    it('stays there when the record of the execution has been deleted', () => {
      const decision = decideOn(
        aScenarioInputs({ status: { activeRegion: 'eu-north', acceptedSpec: shopSpec } }),
      );
      expect(decision.activeRegion).toBe('eu-north');
    });

    it('is not moved by an execution of an earlier scenario of the same name', () => {
      const old = { ...plan, scenarioUid: 'uid-0' };
      const done = anExecution('x', { phase: 'Succeeded', finishedAt: '2026-03-01T11:00:00Z', plan: old });
      expect(decideOn(aScenarioInputs({ executions: [done] })).activeRegion).toBe('eu-west');
    });

    it('is active in the recovery region when the application serves there, although the execution failed', () => {
      const serving = {
        type: 'Serving',
        status: 'True' as const,
        reason: 'ApplicationServes',
        message: '',
        lastTransitionTime: '2026-03-01T11:00:00Z',
      };
      const its = {
        phase: 'Failed' as const,
        finishedAt: '2026-03-01T11:00:00Z',
        plan,
        conditions: [serving],
      };
      expect(decideOn(aScenarioInputs({ executions: [anExecution('x', its)] }))).toMatchObject({
        activeRegion: 'eu-north',
        capture: { kind: 'held', reason: 'FailedOver' },
      });
    });

    it('stays in the source region when the execution failed', () => {
      const failed = anExecution('x', { phase: 'Failed', finishedAt: '2026-03-01T11:00:00Z', plan });
      expect(decideOn(aScenarioInputs({ executions: [failed] })).activeRegion).toBe('eu-west');
    });
  });
});
