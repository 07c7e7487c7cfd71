import { expect, it } from 'vitest';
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
import { readinessOf } from '../../graph/readiness.ts';
import { compareWithBaseline } from './compare.ts';
import { unreadyStateOf } from './unready-state.ts';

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
