import { describe, expect, it } from 'vitest';
import { anExecution, aRegion, aScenario, minute } from '../../../test/support/notify/statuses.ts';
import type { KubeObject } from '../../api/object.ts';
import { saidBy } from './said.ts';

const eventsOf = (object: KubeObject) => saidBy(object).map(({ event }) => event);

describe('the status of a region', () => {
  it.each([
    ['a verdict of Failed', aRegion('Failed', 1, 3), ['RegionFailed']],
    ['a zone lost, and no verdict yet', aRegion('Unreachable', 1, 1), ['RegionFailing']],
    ['slow probes, all zones there', aRegion('Degraded', 1), ['RegionRecovered']],
    ['an API server that is silent', aRegion('Unreachable', 1), []],
    ['an observer that is cut off', aRegion('Unknown', 1, 3), []],
  ])('says of %s what people hear', (_what, region, events) => {
    expect(eventsOf(region)).toEqual(events);
  });
});

describe('the status of a scenario', () => {
  it.each([
    ['a lost source and mode Manual', 'SourceFailed', 'ManualMode', ['FailoverWaiting']],
    ['a failover that a safety rule holds', 'SourceFailed', 'FailoverDenied', ['FailoverWaiting']],
    ['a failover that is about to begin', 'SourceFailed', 'FailoverStarted', []],
    ['mode Manual and a source that is well', 'CaptureSucceeded', 'ManualMode', []],
  ])('says of %s who waits for a person', (_what, replicated, automatic, events) => {
    const conditions = { Replicated: [replicated, 1], AutomaticFailover: [automatic, 0] } as const;
    expect(eventsOf(aScenario(conditions))).toEqual(events);
  });

  it('waits for a person anew after a failover that was of no use', () => {
    const conditions = { Replicated: ['SourceFailed', 1], AutomaticFailover: ['ManualMode', 0] } as const;
    const [first] = saidBy(aScenario(conditions, { lastExecution: 'one' }));
    const [second] = saidBy(aScenario(conditions, { lastExecution: 'two' }));
    expect(second?.id).not.toBe(first?.id);
  });

  it('tells that points are gone, and not that a new scenario has none yet', () => {
    expect(eventsOf(aScenario({ Protected: ['NoRecoveryPoint', 0] }))).toEqual([]);
    expect(eventsOf(aScenario({ Protected: ['NoRecoveryPoint', 90] }))).toEqual(['RPOMissed']);
  });

  it('tells of a missed RPO, but not when the region is lost, which is told already, nor of one that rests', () => {
    const old = ['RecoveryPointTooOld', 2] as const;
    expect(eventsOf(aScenario({ Protected: old, Replicated: ['CaptureFailed', 1] }))).toEqual(['RPOMissed']);
    expect(eventsOf(aScenario({ Protected: old, Replicated: ['SourceFailed', 1] }))).toEqual([]);
    expect(eventsOf(aScenario({ Protected: old, Replicated: ['Suspended', 1] }))).toEqual([]);
  });
});

describe('the status of an execution', () => {
  it.each([
    ['that runs', anExecution({ names: [2, undefined] }), ['FailoverStarted']],
    ['whose names have moved', anExecution({ names: [2, 3] }), ['FailoverStarted', 'NamesMoved']],
    [
      'without names, ended',
      anExecution({ phase: 'Failed', finished: 9 }),
      ['FailoverStarted', 'FailoverEnded'],
    ],
    ['that puts objects back', anExecution({ kind: 'Restore', phase: 'Failed', finished: 9 }), []],
    ['that is a test and well', anExecution({ kind: 'Test', phase: 'Succeeded', finished: 9 }), []],
    [
      'that is a test and failed',
      anExecution({ kind: 'Test', phase: 'Failed', finished: 9 }),
      ['ProofFailed'],
    ],
  ])('tells of one %s', (_what, execution, events) => {
    expect(eventsOf(execution)).toEqual(events);
  });

  it.each([
    ['FailoversPerHour', ['FailoverWaiting']],
    ['FailoversAtOnce', []],
  ])('tells of one that %s holds: %j', (reason, events) => {
    const conditions = [{ type: 'Admitted', reason, lastTransitionTime: minute(1) }];

    expect(eventsOf({ ...anExecution({}), status: { phase: 'Pending', conditions } })).toEqual(events);
  });

  it('tells who has to approve a failover that began by itself', () => {
    const conditions = [{ type: 'Admitted', reason: 'WaitsForApproval', lastTransitionTime: minute(1) }];
    const execution = {
      ...anExecution({}),
      status: { phase: 'Pending', message: 'waits for approval', conditions },
    };

    expect(saidBy(execution)).toMatchObject([
      { event: 'FailoverWaiting', since: minute(1), action: 'Decide. DRExecution go waits for approval.' },
    ]);
  });

  it('says when the last name moved, where to, and what came of it', () => {
    const said = saidBy(anExecution({ names: [4, 3], phase: 'Succeeded', finished: 9 }));
    expect(said[1]).toMatchObject({
      since: minute(4),
      source: '/apis/antipode.dev/v1alpha1/namespaces/dr/drexecutions/go',
      scenario: 'dr/shop',
      summary: `The names of dr/shop lead to eu-north since ${minute(4)}: shop-0.example.com, shop-1.example.com.`,
    });
    expect(said[2]?.summary).toContain('has succeeded');
  });
});
