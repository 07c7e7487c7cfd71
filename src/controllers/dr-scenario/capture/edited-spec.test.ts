/** Follows an edit of the selection or the ordering across reconciles: which spec is in effect, and the status. */
import { expect, it } from 'vitest';
import { aRegion, aScenarioInputs, shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { findCondition } from '../../../domain/base/conditions.ts';
import { instant, seconds, tick } from '../../../domain/base/time.ts';
import { afterAttempt, NO_PAST_CAPTURES } from '../../../domain/executions/protection/past-captures.ts';
import { decide } from '../decide.ts';
import { statusFor } from '../status.ts';
import type { CaptureOutcome, SpecCheck } from './outcome.ts';

const now = { tick: tick(5000), instant: instant(Date.parse('2026-03-01T12:00:00Z')) };
const edges = [{ before: 'Deployment/shop/typo', after: 'Deployment/shop/web' }];
/** Generation 2, while generation 1 is in effect. */
const edited = (status: DRScenarioStatus, changes: object = { dependencies: { edges } }) =>
  aScenarioInputs({ spec: changes, status });
const first: DRScenarioStatus = { acceptedSpec: shopSpec, acceptedGeneration: 1 };
const took = seconds(1);
const cache = afterAttempt(NO_PAST_CAPTURES, { kind: 'succeeded', startedAt: tick(0), took }, tick(took));

/** A capture that failed for an unrelated reason, with its result for the spec. */
const ended = (specCheck: SpecCheck | undefined): CaptureOutcome => ({
  kind: 'failed',
  reason: 'CaptureFailed',
  message: 'the store is full',
  startedAt: tick(0),
  took,
  specCheck,
});

function pass(status: DRScenarioStatus, capture?: CaptureOutcome): DRScenarioStatus {
  const inputs = edited(status);
  const decision = decide(inputs, cache, now, capture?.specCheck);
  const outcome = { capture, announcements: undefined, replication: { kind: 'idle' as const } };
  return statusFor(inputs, decision, outcome, now.instant);
}

const accepted = ({ conditions = [] }: DRScenarioStatus) => findCondition(conditions, 'Accepted');
const refused = {
  generation: 2,
  refused: { reason: 'UnknownDependency' as const, message: 'there is no Deployment/shop/typo' },
};

it('an edit is tried as soon as possible while the earlier spec stays in effect', () => {
  const decision = decide(edited(first), cache, now);

  expect(decision).toMatchObject({ acceptedGeneration: 1, candidate: { dependencies: { edges } } });
  expect(decision.capture.kind).toBe('now');
  expect(decide(edited({ ...first, acceptedGeneration: 2 }), cache, now).capture.kind).toBe('wait');
});

it('a refused edit stays refused across reconciles, with the earlier spec in effect', () => {
  const rejected = pass(first, ended(refused));
  const later = pass(pass(rejected), ended(undefined));

  for (const status of [rejected, later]) {
    expect(accepted(status)).toMatchObject({
      status: 'False',
      reason: 'UnknownDependency',
      message: 'there is no Deployment/shop/typo; generation 1 remains in effect',
      observedGeneration: 2,
    });
    expect(status).toMatchObject({ acceptedGeneration: 1, acceptedSpec: { dependencies: { edges: [] } } });
  }
});

it('an edit takes effect when a later capture validates it, as after the missing object is created', () => {
  const status = pass(pass(first, ended(refused)), ended({ generation: 2 }));

  expect(accepted(status)).toMatchObject({ status: 'True', reason: 'SpecAccepted' });
  expect(status).toMatchObject({ acceptedGeneration: 2, acceptedSpec: { dependencies: { edges } } });
});

it('an edit is only evaluated by captures of its own generation', () => {
  const status = pass(first, ended({ ...refused, generation: 1 }));

  expect(accepted(status)).toMatchObject({
    status: 'True',
    observedGeneration: 1,
    message: 'generation 1 is in effect; generation 2 will be validated by the next capture',
  });
  expect(status.acceptedGeneration).toBe(1);
});

it('an edit that changes neither selection nor ordering takes effect immediately', () => {
  const inputs = edited(first, { failover: { mode: 'Automatic' } });

  expect(decide(inputs, cache, now)).toMatchObject({ acceptedGeneration: 2, candidate: undefined });
});

it('an edit takes effect immediately while captures are blocked', () => {
  const regions = new Map(aScenarioInputs().regions).set(
    'eu-west',
    aRegion('eu-west-1', { verdict: 'Failed' }),
  );
  const inputs = { ...edited(first), regions };

  expect(decide(inputs, cache, now)).toMatchObject({ acceptedGeneration: 2, candidate: undefined });
});

it('a new recovery region without volume data gets a capture as soon as possible', () => {
  const at = '2026-03-01T11:59:58Z';
  const point = { name: 'p', capturedAt: at, verifiedAt: at, objects: 1, bytes: 1, digest: 'd' };
  const status = { ...first, acceptedGeneration: 2 };
  const decideWith = (dataRegion: string | undefined) =>
    decide(edited({ ...status, recoveryPoints: [{ ...point, dataRegion }] }, {}), cache, now).capture;

  expect(decideWith('eu-south').kind).toBe('now');
  expect(decideWith('eu-north').kind).toBe('wait');
  expect(decideWith(undefined).kind).toBe('wait');
});
