/** Follows a change of store across reconciles: which points are listed, and in which store. */
import { describe, expect, it } from 'vitest';
import { aScenarioInputs, shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import { findCondition } from '../../../domain/base/conditions.ts';
import { instant, seconds, tick } from '../../../domain/base/time.ts';
import { NO_PAST_CAPTURES } from '../../../domain/executions/protection/past-captures.ts';
import type { CaptureOutcome, PointInStore, StoreContents } from '../capture/outcome.ts';
import { decide } from '../decide.ts';
import { feasibilityRequestOf } from '../feasibility/request.ts';
import { standbyRequestOf } from '../standby/standby.ts';
import { statusFor } from '../status.ts';

const now = { tick: tick(5000), instant: instant(Date.parse('2026-03-01T12:00:00Z')) };
const bucket = (name: string, more: object = {}) => ({
  s3: { bucket: name, region: 'eu-north-1', forcePathStyle: false, ...more },
});
const [former, later] = [bucket('former'), bucket('later')];
const specIn = (store: object) => ({ ...shopSpec, replication: { ...shopSpec.replication, store } });
const inStore = (name: string): PointInStore => ({
  name,
  capturedAt: '2026-03-01T11:59:50.000Z',
  objects: 1,
  bytes: 1,
  digest: `sha256:${name}`,
});
const verified = (name: string): PointStatus => ({
  ...inStore(name),
  verifiedAt: '2026-03-01T11:59:55.000Z',
  confirmedAt: '2026-03-01T11:59:50.000Z',
});
const took = seconds(1);
const run = { startedAt: tick(0), took };
const unverifiedCapture = (stored: StoreContents): CaptureOutcome => ({
  ...run,
  kind: 'failed',
  reason: 'VerificationFailed',
  message: 'not proven',
  stored,
});
const verifiedCapture = (name: string, stored: StoreContents): CaptureOutcome => ({
  ...run,
  kind: 'succeeded',
  point: { manifest: manifestOf({ name }), digest: `sha256:${name}` },
  verifiedAt: now.instant,
  stored,
});

/** One pass of a scenario whose spec names a store. */
function pass(store: object, status: DRScenarioStatus, capture?: CaptureOutcome): DRScenarioStatus {
  const inputs = aScenarioInputs({ spec: specIn(store), status });
  const outcome = { capture, announcements: undefined, replication: { kind: 'idle' as const } };
  return statusFor(inputs, decide(inputs, NO_PAST_CAPTURES, now), outcome, now.instant);
}

const inFormer: DRScenarioStatus = {
  acceptedSpec: specIn(former),
  acceptedGeneration: 1,
  recoveryPoint: verified('old'),
  recoveryPoints: [verified('old'), inStore('failed')],
};
const places = ({ recoveryPoints = [] }: DRScenarioStatus) =>
  recoveryPoints.map(({ name, store, verifiedAt }) => [name, store?.s3?.bucket, verifiedAt !== undefined]);

describe('when the store of a scenario is changed', () => {
  it('its points record their store and remain usable', () => {
    const status = pass(later, inFormer);

    expect(places(status)).toEqual([
      ['old', 'former', true],
      ['failed', 'former', false],
    ]);
    expect(status).toMatchObject({ phase: 'Protected', recoveryPoint: { name: 'old', store: former } });
    expect(findCondition(status.conditions ?? [], 'Protected')?.message).toMatch(
      /old .* is in the previous store, bucket former, .* bucket later has been verified/,
    );
  });

  it('the verified ones stay while none in the new store is verified', () => {
    const stored = { points: [inStore('new')], store: later };
    const changed = pass(later, inFormer);
    const tried = pass(later, changed, unverifiedCapture(stored));
    const again = pass(later, pass(later, tried), unverifiedCapture(stored));

    for (const status of [tried, again]) {
      expect(places(status)).toEqual([
        ['new', undefined, false],
        ['old', 'former', true],
      ]);
      expect(status.recoveryPoint).toMatchObject({ name: 'old', store: former });
    }
  });

  it('they are dropped once a point in the new store is verified, even with a lower sequence number', () => {
    const counted = { ...inFormer, recoveryPoints: [{ ...verified('old'), sequence: 40 }] };
    const point = { ...inStore('new'), sequence: 1 };
    const status = pass(
      later,
      pass(later, counted),
      verifiedCapture('new', { points: [point], store: later }),
    );

    expect(places(status)).toEqual([['new', undefined, true]]);
    expect(status.recoveryPoint).toMatchObject({ name: 'new', sequence: 1 });
    expect(status.recoveryPoint?.store).toBeUndefined();
  });

  it.each([
    ['2026-03-01T11:59:00Z', ['new', 'old']],
    ['2026-02-20T11:59:00Z', ['new']],
  ])('a point of %s in a directory stays as history for a week', (capturedAt, expected) => {
    const directory = { filesystem: { path: '/points' } };
    const changed = pass(later, {
      acceptedSpec: specIn(directory),
      recoveryPoints: [{ ...verified('old'), capturedAt, sequence: 40 }],
    });

    const status = pass(
      later,
      changed,
      verifiedCapture('new', { points: [{ ...inStore('new'), sequence: 1 }], store: later }),
    );

    expect(status.recoveryPoints?.map(({ name }) => name)).toEqual(expected);
    expect(status.recoveryPoint?.name).toBe('new');
  });

  it('a capture that started before the change lists its points in the previous store', () => {
    const changed = pass(later, inFormer);
    const stored = { points: [inStore('last'), inStore('old')], store: former };
    const late = pass(later, changed, verifiedCapture('last', stored));
    const moved = pass(later, late, verifiedCapture('new', { points: [inStore('new')], store: later }));
    const tooLate = pass(later, moved, verifiedCapture('last', stored));

    expect(places(late)).toEqual([
      ['last', 'former', true],
      ['old', 'former', true],
    ]);
    expect(places(tooLate)).toEqual([['new', undefined, true]]);
  });

  it('points no longer record a store once the change is reverted', () => {
    const status = pass(former, pass(later, inFormer));

    expect(places(status)).toEqual([
      ['old', undefined, true],
      ['failed', undefined, false],
    ]);
    expect(status.recoveryPoint?.store).toBeUndefined();
  });

  it('a point copied to the new store is listed there once a point in that store is verified', () => {
    const stored = { points: [inStore('new'), inStore('old')], store: later };
    const changed = pass(later, inFormer);

    expect(places(pass(later, changed, unverifiedCapture(stored)))).toContainEqual(['old', 'former', true]);
    expect(places(pass(later, changed, verifiedCapture('new', stored)))).toEqual([
      ['new', undefined, true],
      ['old', undefined, true],
    ]);
  });

  it('no point moves when only the connection settings change', () => {
    const rotated = bucket('former', { credentialsSecret: 'other', region: 'eu-north-2' });

    expect(places(pass(rotated, inFormer))[0]).toEqual(['old', undefined, true]);
  });

  it('points missing from the previous store stay listed as missing there', () => {
    const lost = { ...inFormer, missingPoints: [{ name: 'lost' }] };
    const stored = { points: [inStore('new')], store: later, missing: ['lost'] };

    const status = pass(later, pass(later, lost), verifiedCapture('new', stored));

    expect(status.missingPoints).toEqual([{ name: 'lost', store: former }]);
  });
});

it('the feasibility check and the standby read a point from the store that holds it', () => {
  const replication = { ...shopSpec.replication, store: later, standby: 'Warm' as const };
  const inputs = aScenarioInputs({ spec: { ...shopSpec, replication }, status: inFormer });
  const decision = decide(inputs, NO_PAST_CAPTURES, now);

  expect(feasibilityRequestOf(inputs, decision, undefined)?.spec.replication.store).toEqual(former);
  expect(standbyRequestOf(inputs, decision, undefined)).toMatchObject({
    kind: 'keep',
    point: 'old',
    spec: { replication: { store: former } },
  });
  const capture = verifiedCapture('new', { points: [inStore('new')], store: later });
  expect(feasibilityRequestOf(inputs, decision, capture)?.spec.replication.store).toEqual(later);
});
