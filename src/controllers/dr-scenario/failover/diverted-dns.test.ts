/** DNS records that a failover switched never revert automatically, and captures pause while they point elsewhere. */
import { describe, expect, it } from 'vitest';
import { anExecution, aScenarioInputs, shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { findCondition } from '../../../domain/base/conditions.ts';
import { instant, type Tick } from '../../../domain/base/time.ts';
import { NO_PAST_CAPTURES } from '../../../domain/executions/protection/past-captures.ts';
import { parseTarget } from '../../../domain/graph/dns/desired.ts';
import type { PublishedRecord } from '../../../recovery/dns/external-dns.ts';
import type { ExecutionView } from '../../executions.ts';
import { type Decision, decide } from '../decide.ts';
import type { ScenarioInputs } from '../inputs.ts';
import { statusFor } from '../status.ts';

const now = { tick: 0 as Tick, instant: instant(Date.parse('2026-03-01T12:00:00Z')) };
const hostname = 'shop.example.com';
const record = {
  hostname,
  ttl: 30,
  source: { addresses: ['192.0.2.1'] },
  recovery: { addresses: ['198.51.100.1'] },
};
const protectedThere = { acceptedSpec: shopSpec, activeRegion: 'eu-west' };

/** A finished execution that switched the record, or tried to. */
function aFailover(
  phase: 'Succeeded' | 'Failed',
  dns: Partial<StepStatus> = { phase: 'Succeeded' },
  scenarioUid = 'uid-1',
): ExecutionView {
  return anExecution('fire', {
    phase,
    startedAt: '2026-03-01T11:00:00Z',
    finishedAt: '2026-03-01T11:10:00Z',
    plan: {
      scenarioUid,
      sourceRegion: 'eu-west',
      recoveryRegion: 'eu-north',
      recoveryPoint: 'p',
      pointDigest: 'd',
      pointCapturedAt: '2026-03-01T10:59:00Z',
      stepTimeout: '5m',
      dnsTimeout: '2m',
    },
    steps: [{ id: `dns/${hostname}`, kind: 'DNS', phase: 'Failed', ...dns }],
  });
}

/** The published record, with a Service that has this region and these targets. */
function announcing(region: string | undefined, ...targets: readonly string[]): ScenarioInputs['names'] {
  const name: PublishedRecord = {
    hostname,
    service: 'antipode-shop',
    region,
    targets: targets.flatMap((target) => parseTarget(target) ?? []),
  };
  return new Map([[hostname, name]]);
}

function reconcile(changes: Parameters<typeof aScenarioInputs>[0]) {
  const inputs = aScenarioInputs({ spec: { dns: { records: [record] } }, ...changes });
  const decision: Decision = decide(inputs, NO_PAST_CAPTURES, now);
  const nothing = { capture: undefined, announcements: undefined, replication: { kind: 'idle' as const } };
  const { conditions = [], phase } = statusFor(inputs, decision, nothing, now.instant);
  return { decision, phase, dns: findCondition(conditions, 'DNSReady') };
}

describe('after a failover that switched DNS and ended Failed', () => {
  const executions = [aFailover('Failed')];
  const names = announcing('eu-north', '198.51.100.1');

  it('nothing is captured or published, and DNSReady explains how to continue or go back', () => {
    const { decision, dns } = reconcile({ executions, names, status: protectedThere });

    expect(decision).toMatchObject({
      activeRegion: 'eu-west',
      capture: { kind: 'held', reason: 'NamesElsewhere' },
    });
    expect(dns).toMatchObject({ status: 'False', reason: 'NamesElsewhere' });
    expect(dns?.message).toContain('shop.example.com points to eu-north since DRExecution fire');
    expect(dns?.message).toContain('create another DRExecution');
    expect(dns?.message).toContain(
      'kubectl -n dr annotate service -l antipode.dev/scenario=dr.shop --overwrite antipode.dev/region=eu-west',
    );
  });

  it('captures stay paused when the DRExecution has been deleted', () => {
    expect(reconcile({ names, status: protectedThere }).decision.capture).toMatchObject({
      reason: 'NamesElsewhere',
    });
  });

  it('the record counts as switched when its step was applied and then timed out', () => {
    const timedOut = aFailover('Failed', { phase: 'Failed', appliedAt: '2026-03-01T11:05:00Z' });

    const { decision } = reconcile({ executions: [timedOut], status: protectedThere });

    expect(decision.divertedRecords).toEqual([
      { hostname, region: 'eu-north', service: undefined, execution: 'fire' },
    ]);
  });

  it('captures resume once an administrator has switched DNS back', () => {
    const { decision, dns } = reconcile({
      executions,
      names: announcing('eu-west', '198.51.100.1'),
      status: protectedThere,
    });

    expect(decision.capture.kind).toBe('now');
    expect(dns).toBeUndefined();
  });

  it('the DRExecution must be deleted if the Service of the record is gone', () => {
    const { decision, dns } = reconcile({ executions, status: protectedThere });

    expect(decision.capture).toMatchObject({ kind: 'held', reason: 'NamesElsewhere' });
    expect(dns?.message).toContain('then delete DRExecution fire.');
    expect(reconcile({ status: protectedThere }).decision.capture.kind).toBe('now');
  });

  it('the records are no longer a problem once another failover has succeeded', () => {
    const { decision, dns, phase } = reconcile({
      executions: [...executions, { ...aFailover('Succeeded'), name: 'again' }],
      names,
      status: protectedThere,
    });

    expect(decision.capture).toMatchObject({ kind: 'held', reason: 'FailedOver' });
    expect(phase).toBe('FailedOver');
    expect(dns).toMatchObject({ status: 'Unknown', reason: 'RecordsPublished' });
  });

  it('DNSReady is not updated while another failover is running', () => {
    const running = anExecution('again', { phase: 'Running' });

    const { decision, dns } = reconcile({
      executions: [...executions, running],
      names,
      status: protectedThere,
    });

    expect(decision.capture).toMatchObject({ kind: 'held', reason: 'ExecutionRunning' });
    expect(dns).toBeUndefined();
  });
});

it('a failover that failed before it switched DNS does not pause captures', () => {
  const executions = [aFailover('Failed', { phase: 'Skipped' })];
  const names = announcing('eu-west', '192.0.2.1');

  expect(reconcile({ executions, names, status: protectedThere }).decision.capture.kind).toBe('now');
});

it('one switched record out of two pauses all captures', () => {
  const other = { ...record, hostname: 'api.example.com' };
  const names = announcing('eu-north', '198.51.100.1');

  const { decision, dns } = reconcile({
    spec: { dns: { records: [other, record] } },
    names,
    status: protectedThere,
  });

  expect(decision.divertedRecords.map((name) => name.hostname)).toEqual([hostname]);
  expect(decision.capture.kind).toBe('held');
  expect(dns?.message).not.toContain('api.example.com');
});

describe('a scenario that was recreated or has lost its status', () => {
  const executions = [aFailover('Succeeded', { phase: 'Succeeded' }, 'uid-0')];
  const names = announcing('eu-north', '198.51.100.1');

  it('reports no active region and leaves records that point to another region unchanged', () => {
    const { decision, dns, phase } = reconcile({ executions, names });

    expect(decision).toMatchObject({
      activeRegion: undefined,
      capture: { kind: 'held', reason: 'NamesElsewhere' },
    });
    expect(phase).toBe('Protecting');
    expect(dns?.message).toContain('swap source and recovery in the spec');
    expect(dns?.message).toContain('--overwrite antipode.dev/region=eu-west');
  });

  it('protects the region that DNS points to once source and recovery are swapped', () => {
    const { decision } = reconcile({
      names,
      spec: {
        source: { region: 'eu-north' },
        recovery: { region: 'eu-west' },
        dns: { records: [{ ...record, source: record.recovery, recovery: record.source }] },
      },
    });

    expect(decision).toMatchObject({
      activeRegion: 'eu-north',
      divertedRecords: [],
      capture: { kind: 'now' },
    });
  });

  it('uses the journal of its predecessor if the Service of the record is gone', () => {
    expect(reconcile({ executions }).decision.capture).toMatchObject({ reason: 'NamesElsewhere' });
  });

  it('starts normally if no record has been published yet', () => {
    expect(reconcile({}).decision).toMatchObject({ activeRegion: 'eu-west', capture: { kind: 'now' } });
  });
});

it('a capture after the failover shows that DNS is back at the source, even if the Service is gone', () => {
  const recoveryPoint = {
    name: 'p2',
    capturedAt: '2026-03-01T11:20:00Z',
    objects: 1,
    bytes: 1,
    digest: 'd',
  };

  const { decision } = reconcile({
    executions: [aFailover('Failed')],
    status: { ...protectedThere, recoveryPoint },
  });

  expect(decision.divertedRecords).toEqual([]);
});

it('a record whose Service has no region points where the journal says, or else to the source', () => {
  const names = announcing(undefined, '192.0.2.1');
  expect(reconcile({ names, status: protectedThere }).decision.divertedRecords).toEqual([]);
  const moved = reconcile({ names, status: protectedThere, executions: [aFailover('Failed')] });
  expect(moved.decision.divertedRecords).toMatchObject([{ hostname, region: 'eu-north' }]);
});

it('a recreated scenario leaves a record without a region unchanged', () => {
  const { decision, dns } = reconcile({ names: announcing(undefined, '192.0.2.1') });

  expect(decision.divertedRecords).toMatchObject([{ hostname, region: undefined }]);
  expect(dns?.message).toContain('shop.example.com points to an unknown region');
  expect(dns?.message).toContain('--overwrite antipode.dev/region=eu-west');
});
