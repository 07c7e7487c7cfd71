import { describe, expect, it } from 'vitest';
import { condition, live } from '../../../../test/support/graph/readiness.ts';
import { anObject } from '../../../../test/support/objects.ts';
import type { Fields } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { runningTemplateOf, survivingTemplate } from './running-template.ts';

const template = (image: string, labels: Fields = {}): Fields => ({
  metadata: { creationTimestamp: null, labels: { app: 'web', ...labels } },
  spec: { containers: [{ name: 'web', image }] },
});
const imageOf = (found: Fields | undefined) => JSON.stringify(found ?? {}).match(/web:\d/)?.[0];

const set = (image: string, revision: number, availableReplicas: number): KubeObject =>
  anObject('ReplicaSet', `shop/web-${revision}`, {
    metadata: { annotations: { 'deployment.kubernetes.io/revision': `${revision}` } },
    spec: { template: template(image, { 'pod-template-hash': `h${revision}` }) },
    status: { availableReplicas },
  });
const revision = (image: string, number: number): KubeObject =>
  anObject('ControllerRevision', `shop/web-${number}`, {
    apiVersion: 'apps/v1',
    data: { spec: { template: { ...template(image), $patch: 'replace' } } },
  });
const deployment = (availableReplicas: number, more: object = {}) =>
  live('Deployment', { replicas: 3, template: template('web:2'), ...more }, { availableReplicas });
const statefulSet = (currentReplicas: number, updatedReplicas: number, currentRevision = 'web-1') =>
  live(
    'StatefulSet',
    { replicas: 3, template: template('web:2') },
    { availableReplicas: 3, currentReplicas, updatedReplicas, currentRevision, updateRevision: 'web-2' },
  );
const paused = { paused: true };
const revisions = [revision('web:1', 1), revision('web:2', 2)];

/** Each row has a title, the workload, its revisions and the expected image (undefined for a plain copy). */
const rows: readonly (readonly [string, KubeObject, readonly KubeObject[], string | undefined])[] = [
  ['all Pods have the newest template', deployment(3), [set('web:1', 1, 0), set('web:2', 2, 3)], undefined],
  ['the newest template never came up', deployment(3), [set('web:1', 1, 3), set('web:2', 2, 0)], 'web:1'],
  ['most Pods have the newest template', deployment(3), [set('web:1', 1, 1), set('web:2', 2, 2)], undefined],
  ['as many have the older one', deployment(2), [set('web:2', 2, 1), set('web:1', 1, 1)], 'web:1'],
  ['nothing runs', deployment(0), [set('web:1', 1, 0), set('web:2', 2, 0)], undefined],
  ['it is paused and serves', deployment(3, paused), [set('web:2', 2, 3)], 'web:2'],
  [
    'it is paused with a template that was never started',
    deployment(3, paused),
    [set('web:1', 1, 3)],
    'web:1',
  ],
  ['it is paused and never ran', deployment(0, paused), [], undefined],
  ['its ReplicaSets were not read', deployment(3), [], undefined],
  [
    'a canary of Argo Rollouts',
    anObject('Rollout', 'shop/web', {
      apiVersion: 'argoproj.io/v1alpha1',
      spec: { replicas: 3, template: template('web:2') },
    }),
    [set('web:1', 1, 2), set('web:2', 2, 1)],
    'web:1',
  ],
  ['a StatefulSet of one revision', statefulSet(3, 3, 'web-2'), revisions, undefined],
  ['a StatefulSet with one Pod above its partition', statefulSet(2, 1), revisions, 'web:1'],
  ['a StatefulSet that is nearly updated', statefulSet(1, 2), revisions, undefined],
];

it.each(rows)('%s', (_, workload, made, image) => {
  expect(imageOf(runningTemplateOf(workload, made)?.template)).toBe(image);
});

it('keeps the replica count that a quota allowed, so that other workloads still fit', () => {
  const refused = (message: string) => [condition('ReplicaFailure', 'True', { message })];
  const short = (available: number, message: string) =>
    live(
      'Deployment',
      { replicas: 3, template: template('web:2') },
      { availableReplicas: available, conditions: refused(message) },
    );

  expect(runningTemplateOf(short(1, 'exceeded quota: few'), [set('web:2', 2, 1)])?.replicas).toBe(1);
  expect(runningTemplateOf(short(3, 'exceeded quota: few'), [set('web:2', 2, 3)])).toBeUndefined();
  expect(runningTemplateOf(short(1, 'denied by a webhook'), [set('web:2', 2, 1)])).toBeUndefined();
});

it('removes the fields that controllers add to the template', () => {
  const plain = {
    metadata: { labels: { app: 'web' } },
    spec: { containers: [{ name: 'web', image: 'web:1' }] },
  };

  expect(runningTemplateOf(deployment(3), [set('web:1', 1, 3)])?.template).toEqual(plain);
  expect(runningTemplateOf(statefulSet(2, 1), revisions)?.template).toEqual(plain);
});

it('notes that a paused Deployment is restored unpaused', () => {
  expect(runningTemplateOf(deployment(3, paused), [set('web:2', 2, 3)])?.note).toMatch(/^is not paused/);
  expect(runningTemplateOf(deployment(3, paused), [set('web:1', 1, 3)])?.note).toMatch(
    /^uses the Pod template .* is not paused/,
  );
});

describe('a recorded template, while no Pod is available', () => {
  const release = (version: number) => ({
    metadata: { labels: {} },
    spec: { containers: [{ image: `web:${version}` }] },
  });
  const workload = (kind: string, status = {}) =>
    anObject(kind, 'shop/web', { spec: { replicas: 2, template: release(3) }, status });
  const sets = (...counts: number[]) =>
    counts.map((replicas, index) =>
      anObject('ReplicaSet', `shop/web-${index}`, { spec: { replicas, template: release(index + 1) } }),
    );
  const history = [1, 3].map((version) =>
    anObject('ControllerRevision', `shop/web-${version}`, {
      apiVersion: 'apps/v1',
      data: { spec: { template: release(version) } },
    }),
  );
  const setAt = (currentRevision: string, updatedReplicas = 0) =>
    workload('StatefulSet', { currentRevision, updatedReplicas });

  it.each([
    ['stays while its ReplicaSet wants Pods', workload('Deployment'), sets(2, 0, 1), release(1)],
    ['is dropped after the rollout', workload('Deployment'), sets(0, 0, 2), undefined],
    ['is dropped with its ReplicaSet', workload('Deployment'), [], undefined],
    ['gives way to its successor during the next rollout', workload('Deployment'), sets(0, 2, 1), release(2)],
    ['stays while it is the current revision', setAt('web-1'), history, release(1)],
    ['is dropped when another revision is current', setAt('web-3'), history, undefined],
    ['is dropped when every Pod is updated', setAt('web-1', 2), history, undefined],
  ])('%s', (_, object, owned, expected) => {
    expect(survivingTemplate({ template: release(1), note: '' }, object, owned)?.template).toEqual(expected);
  });
});
