import { describe, expect, it } from 'vitest';
import { anExecution, aRegion, aScenario, minute } from '../../../../test/support/notify/statuses.ts';
import { fieldsAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { notificationsOf } from './from-status.ts';

const eventsOf = (object: KubeObject) => notificationsOf(object).map(({ event }) => event);

describe('the status of a region', () => {
  it.each([
    ['a verdict of Failed', aRegion('Failed', 1, 3), ['RegionFailed']],
    ['a failed zone and no verdict yet', aRegion('Unreachable', 1, 1), ['RegionFailing']],
    ['slow probes with all zones available', aRegion('Degraded', 1), ['RegionRecovered']],
    ['an unreachable API server', aRegion('Unreachable', 1), []],
    ['an isolated observer', aRegion('Unknown', 1, 3), []],
  ])('yields the expected events for %s', (_what, region, events) => {
    expect(eventsOf(region)).toEqual(events);
  });
});

describe('the status of a scenario', () => {
  it.each([
    ['a failed source in Manual mode', 'SourceFailed', 'ManualMode', ['FailoverWaiting']],
    ['a failover that a safety rule blocks', 'SourceFailed', 'FailoverDenied', ['FailoverWaiting']],
    ['a failover that is about to begin', 'SourceFailed', 'FailoverStarted', []],
    ['a healthy source in Manual mode', 'CaptureSucceeded', 'ManualMode', []],
  ])('yields FailoverWaiting only if a decision is needed: %s', (_what, replicated, automatic, events) => {
    const conditions = { Replicated: [replicated, 1], AutomaticFailover: [automatic, 0] } as const;
    expect(eventsOf(aScenario(conditions))).toEqual(events);
  });

  it('yields a new FailoverWaiting after an unsuccessful failover', () => {
    const conditions = { Replicated: ['SourceFailed', 1], AutomaticFailover: ['ManualMode', 0] } as const;
    const [first] = notificationsOf(aScenario(conditions, { lastExecution: 'one' }));
    const [second] = notificationsOf(aScenario(conditions, { lastExecution: 'two' }));
    expect(second?.id).not.toBe(first?.id);
  });

  it('yields RPOMissed when all points are lost, but not for a new scenario', () => {
    expect(eventsOf(aScenario({ Protected: ['NoRecoveryPoint', 0] }))).toEqual([]);
    expect(eventsOf(aScenario({ Protected: ['NoRecoveryPoint', 90] }))).toEqual(['RPOMissed']);
  });

  it('yields RPOMissed after a move only if the first capture fails', () => {
    const moved = (conditions: Parameters<typeof aScenario>[0]): KubeObject => {
      const scenario = aScenario({ Protected: ['NoRecoveryPoint', 90], ...conditions });
      return { ...scenario, status: { ...fieldsAt(scenario, 'status'), placement: { epoch: 1 } } };
    };
    expect(eventsOf(moved({}))).toEqual([]);
    expect(eventsOf(moved({ Replicated: ['CaptureFailed', 91] }))).toEqual(['RPOMissed']);
  });

  it('names the failover command when a protected application is missing from its region', () => {
    const unprotected = aScenario({ Replicated: ['NothingSelected', 1] });
    const status = { ...fieldsAt(unprotected, 'status'), recoveryPoint: { name: 'last' } };
    expect(eventsOf(unprotected)).toEqual([]);
    expect(notificationsOf({ ...unprotected, status })).toMatchObject([
      { event: 'ActionRequired', action: expect.stringContaining('kubectl dr failover shop -n dr') },
    ]);
  });

  it('names the region to leave if the empty region is the recovery region', () => {
    const emptied = aScenario({ Replicated: ['NothingSelected', 1] });
    const placement = { reversed: { home: 'eu-west', away: 'eu-north' } };
    const status = { ...fieldsAt(emptied, 'status'), recoveryPoint: { name: 'last' }, placement };
    expect(notificationsOf({ ...emptied, status })).toMatchObject([
      { action: expect.stringContaining('kubectl dr failover shop -n dr --from eu-north') },
    ]);
  });

  it('yields RPOMissed unless the source has failed or the scenario is suspended', () => {
    const old = ['RecoveryPointTooOld', 2] as const;
    expect(eventsOf(aScenario({ Protected: old, Replicated: ['CaptureFailed', 1] }))).toEqual(['RPOMissed']);
    expect(eventsOf(aScenario({ Protected: old, Replicated: ['SourceFailed', 1] }))).toEqual([]);
    expect(eventsOf(aScenario({ Protected: old, Replicated: ['Suspended', 1] }))).toEqual([]);
  });
});

describe('the status of an execution', () => {
  it.each([
    ['a running failover', anExecution({ names: [2, undefined] }), ['FailoverStarted']],
    ['a failover that has switched DNS', anExecution({ names: [2, 3] }), ['FailoverStarted', 'NamesMoved']],
    [
      'a finished failover without DNS records',
      anExecution({ phase: 'Failed', finished: 9 }),
      ['FailoverStarted', 'FailoverEnded'],
    ],
    ['a Restore', anExecution({ kind: 'Restore', phase: 'Failed', finished: 9 }), []],
    ['a successful DR test', anExecution({ kind: 'Test', phase: 'Succeeded', finished: 9 }), []],
  ])('yields the expected events for %s', (_what, execution, events) => {
    expect(eventsOf(execution)).toEqual(events);
  });

  it.each([
    ['StepsFailed', ['ProofFailed']],
    ['FailoverBegan', []],
    ['Cancelled', []],
    ['ScenarioDeleted', []],
    ['OtherVersion', []],
  ])('yields, for a DR test that has ended with %s, the events %j', (reason, events) => {
    const test = anExecution({ kind: 'Test', phase: 'Failed', finished: 9 });
    const conditions = [{ type: 'Complete', status: 'False', reason, lastTransitionTime: minute(9) }];

    expect(eventsOf({ ...test, status: { ...fieldsAt(test, 'status'), conditions } })).toEqual(events);
  });

  it.each([
    ['FailoversPerHour', ['FailoverWaiting']],
    ['FailoversAtOnce', []],
  ])('yields, when blocked by %s, the events %j', (reason, events) => {
    const conditions = [{ type: 'Admitted', reason, lastTransitionTime: minute(1) }];

    expect(eventsOf({ ...anExecution({}), status: { phase: 'Pending', conditions } })).toEqual(events);
  });

  it('reports an automatic failover that needs approval', () => {
    const conditions = [{ type: 'Admitted', reason: 'WaitsForApproval', lastTransitionTime: minute(1) }];
    const execution = {
      ...anExecution({}),
      status: { phase: 'Pending', message: 'waits for approval', conditions },
    };

    expect(notificationsOf(execution)).toMatchObject([
      {
        event: 'FailoverWaiting',
        since: minute(1),
        action: 'Decide whether to proceed. DRExecution go: waits for approval.',
      },
    ]);
  });

  it('reports the time and target of the last DNS switch, and the result', () => {
    const notifications = notificationsOf(anExecution({ names: [4, 3], phase: 'Succeeded', finished: 9 }));
    expect(notifications[1]).toMatchObject({
      since: minute(4),
      source: '/apis/antipode.dev/v1alpha1/namespaces/dr/drexecutions/go',
      scenario: 'dr/shop',
      summary: `The DNS records of dr/shop were switched to eu-north at ${minute(4)}: shop-0.example.com, shop-1.example.com.`,
    });
    expect(notifications[2]?.summary).toContain('succeeded at');
  });
});
