import { describe, expect, it } from 'vitest';
import {
  all3,
  condition,
  context,
  custom,
  formatVerdict,
  live,
  plain,
} from '../../../../test/support/graph/readiness.ts';
import type { KubeObject } from '../../../api/object.ts';
import { fromRfc3339, type Instant, instant } from '../../base/time.ts';
import { readinessOf } from '../../graph/readiness.ts';
import {
  compareWithBaseline,
  isBaselineExpired,
  nextBaseline,
  type ReadinessBaseline,
  type UnreadyState,
  unreadyStateOf,
} from './baseline.ts';

const hour = (hours: number): Instant =>
  instant((fromRfc3339('2026-01-01T00:00:00Z') ?? 0) + hours * 3_600_000);
const of3 = (available: number): UnreadyState => ({
  message: `${available} of 3 replicas available`,
  available,
});

/** The hour, whether the region was Healthy, and the object's state (undefined if ready). */
type Sample = readonly [at: number, isHealthy: boolean, stood: UnreadyState | undefined];

const after = (samples: readonly Sample[]): ReadinessBaseline | undefined =>
  samples.reduce<ReadinessBaseline | undefined>(
    (before, [at, isHealthy, stood]) =>
      nextBaseline({ stood, shown: [] }, before, { isHealthy, at: hour(at) }),
    undefined,
  );

describe('standingAfter', () => {
  const rows: readonly (readonly [string, readonly Sample[], UnreadyState | undefined])[] = [
    ['the first observation is the baseline of an object that was never ready', [[0, true, of3(0)]], of3(0)],
    ['an unready object in an unhealthy region has no baseline', [[0, false, of3(0)]], undefined],
    [
      'the first observation in a Healthy region sets the baseline',
      [
        [0, false, of3(0)],
        [1, true, of3(0)],
      ],
      of3(0),
    ],
    [
      'becoming ready raises the baseline to ready',
      [
        [0, true, of3(0)],
        [1, true, undefined],
      ],
      undefined,
    ],
    [
      'an improvement raises the baseline',
      [
        [0, true, of3(0)],
        [1, true, of3(2)],
      ],
      of3(2),
    ],
    [
      'a better state counts from any region',
      [
        [0, true, of3(0)],
        [1, false, undefined],
      ],
      undefined,
    ],
    [
      'a failure an hour ago does not lower the baseline',
      [
        [0, true, undefined],
        [1, true, of3(0)],
        [2, true, of3(0)],
      ],
      undefined,
    ],
    [
      'a replica lost an hour ago does not lower the baseline',
      [
        [0, true, of3(2)],
        [1, true, of3(1)],
        [2, true, of3(1)],
      ],
      of3(2),
    ],
    [
      'a failure that lasts a day lowers the baseline',
      [
        [0, true, undefined],
        [1, true, of3(1)],
        [25, true, of3(0)],
      ],
      of3(0),
    ],
    [
      'becoming ready again restarts the day',
      [
        [0, true, undefined],
        [1, true, of3(0)],
        [20, true, undefined],
        [21, true, of3(0)],
        [30, true, of3(0)],
      ],
      undefined,
    ],
    [
      'an outage does not count towards the day',
      [
        [0, true, undefined],
        [1, true, of3(0)],
        [2, false, of3(0)],
        [40, true, of3(0)],
      ],
      undefined,
    ],
  ];

  it.each(rows)('%s', (_, samples, expected) => {
    expect(after(samples)?.stood).toEqual(expected);
  });

  it('keeps the first message for equal states, so that the recovery point does not change', () => {
    const again = { ...of3(1), message: '1 of 3 replicas available: back-off 5m' };

    expect(
      after([
        [0, true, of3(1)],
        [1, true, again],
      ])?.stood,
    ).toEqual(of3(1));
  });

  it('keeps the signals that an outage or a fence takes away, and not those that it causes', () => {
    const shownAfter = (isHealthy: boolean) =>
      nextBaseline(
        { stood: undefined, shown: ['~status.state=Cold'] },
        { shown: ['status.phase'] },
        { isHealthy, at: hour(1) },
      )?.shown;

    expect([shownAfter(false), shownAfter(true)]).toEqual([['status.phase'], ['~status.state=Cold']]);
  });

  it('keeps earlier readiness signals while the object is worse than its baseline', () => {
    const check = { isHealthy: false, at: hour(1) };
    const before = { stood: undefined, shown: ['Ready'] };

    expect(nextBaseline({ stood: { message: 'electing' }, shown: ['Synced'] }, before, check)?.shown).toEqual(
      ['Ready', 'Synced'],
    );
  });
});

it('an object is evaluated again after it has been worse for a day', () => {
  const standing = { worseSince: '2026-01-01T00:00:00Z' };

  expect(isBaselineExpired(standing, hour(23))).toBe(false);
  expect(isBaselineExpired(standing, hour(24))).toBe(true);
  expect(isBaselineExpired({}, hour(24))).toBe(false);
});

const deployment = (available: number, status: object = {}) =>
  live('Deployment', { replicas: 3 }, { ...all3, availableReplicas: available, ...status });
const claim = (phase: string) => plain('PersistentVolumeClaim', { storageClassName: 'fast' }, { phase });
const balancer = (...ingress: readonly object[]) =>
  plain('Service', { type: 'LoadBalancer' }, { loadBalancer: { ingress } });
const job = (status: object) => plain('Job', {}, status);
const AS = 'ready, matches its state in the source:';

/** Each row has a title, the source object, the restored object and the expected readiness. */
const rows: readonly (readonly [string, KubeObject, KubeObject, string])[] = [
  ['all replicas before, all now', deployment(3), deployment(3), 'ready'],
  [
    'all replicas before, one missing now',
    deployment(3),
    deployment(2),
    'progressing: 2 of 3 replicas available',
  ],
  ['two replicas before, two now', deployment(2), deployment(2), `${AS} 2 of 3 replicas available`],
  ['two replicas before, all now', deployment(2), deployment(3), 'ready'],
  ['two replicas before, one now', deployment(2), deployment(1), 'progressing: 1 of 3 replicas available'],
  [
    'two replicas before, and a stale status now',
    deployment(2),
    deployment(2, { observedGeneration: 1 }),
    'progressing: its controller has not seen it yet',
  ],
  [
    'no replicas before',
    deployment(0),
    deployment(0, { observedGeneration: 0 }),
    `${AS} 0 of 3 replicas available`,
  ],
  [
    'all served in the middle of a rollout',
    deployment(3, { updatedReplicas: 1 }),
    deployment(0),
    'progressing: 0 of 3 replicas available',
  ],
  [
    'a PVC that never was bound',
    claim('Pending'),
    claim('Pending'),
    `${AS} waiting for a volume of class fast`,
  ],
  [
    'a PVC that was bound',
    claim('Bound'),
    claim('Pending'),
    'progressing: waiting for a volume of class fast',
  ],
  [
    'a load balancer without address',
    balancer(),
    balancer(),
    `${AS} waiting for the address of its load balancer`,
  ],
  [
    'a custom resource that never was ready',
    custom({ conditions: [condition('Ready', 'False', { message: 'no such issuer' })] }),
    custom({ observedGeneration: 1 }),
    `${AS} no such issuer`,
  ],
  [
    'an APIService without endpoints',
    plain(
      'APIService',
      {},
      { conditions: [condition('Available', 'False', { reason: 'MissingEndpoints' })] },
    ),
    plain('APIService', {}, {}),
    `${AS} MissingEndpoints`,
  ],
  ['a Job that ran', job({ active: 1, ready: 1 }), job({}), 'progressing: 0 of 1 completions'],
  ['a Job whose Pod never started', job({ active: 1 }), job({}), `${AS} 0 of 1 completions`],
  ['a Job that failed again and again', job({ failed: 3 }), job({}), `${AS} 0 of 1 completions`],
];

it.each(rows)('%s', (_, source, restored, expected) => {
  const { state, remark } = compareWithBaseline(
    unreadyStateOf(source, context),
    readinessOf(restored, context),
    restored,
  );

  expect([formatVerdict(state), ...(remark === undefined ? [] : [remark])].join(', ')).toBe(expected);
});
