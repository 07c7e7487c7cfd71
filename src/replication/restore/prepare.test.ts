import { describe, expect, test } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { anObject } from '../../../test/support/objects.ts';
import { RECOVERY_POINT_ANNOTATION, SCENARIO_LABEL } from '../../api/ownership.ts';
import { isAsDesired, prepare, withDataNotes, withDesiredDigest, withLiveReplicas } from './prepare.ts';

const shop = { namespace: 'dr', name: 'shop' };
const annotated = (bytes: number) =>
  anObject('ConfigMap', 'shop/a', { metadata: { annotations: { a: 'x'.repeat(bytes - 1) } } });

test('a prepared object records its scenario and recovery point', () => {
  const { object } = prepare(annotated(10), [], shop, manifestOf());
  expect(object.metadata.labels?.[SCENARIO_LABEL]).toBe('dr.shop');
  expect(object.metadata.annotations?.[RECOVERY_POINT_ANNOTATION]).toBe('point-1');
});

test('an object with no room for the point annotation is written without it, and is still owned', () => {
  const limit = 256 * 1024;
  const { object } = prepare(annotated(limit), [], shop, manifestOf());
  expect(Object.keys(object.metadata.annotations ?? {})).toEqual(['a']);
  expect(object.metadata.labels?.[SCENARIO_LABEL]).toBe('dr.shop');
  const room = limit - RECOVERY_POINT_ANNOTATION.length - 'point-1'.length;
  const fitting = prepare(annotated(room), [], shop, manifestOf()).object;
  expect(Object.keys(fitting.metadata.annotations ?? {})).toEqual(['a', RECOVERY_POINT_ANNOTATION]);
});

test('a PVC keeps its data annotations, and no other annotations of the existing object', () => {
  const notes = { 'antipode.dev/data-of': 'velero/p', 'antipode.dev/data-not-moved': 'no route' };
  const existing = anObject('PersistentVolumeClaim', 'shop/a', {
    metadata: { annotations: { ...notes, b: '1' } },
  });
  const wanted = anObject('PersistentVolumeClaim', 'shop/a', { metadata: { annotations: { a: '2' } } });

  expect(withDataNotes(wanted, existing).metadata.annotations).toEqual({ ...notes, a: '2' });
  expect(withDataNotes(wanted, wanted)).toBe(wanted);
});

const web = (replicas: number, metadata: object = {}) =>
  anObject('Deployment', 'shop/web', { metadata, spec: { replicas } });

describe('an object that exists', () => {
  const desired = withDesiredDigest(web(3));

  test('is left alone while the desired state is unchanged, whatever others have modified', () => {
    expect(isAsDesired({ ...desired, spec: { replicas: 9 } }, withDesiredDigest(web(3)))).toBe(true);
    expect(isAsDesired(desired, withDesiredDigest(web(4)))).toBe(false);
  });

  test('is compared by content if the first release wrote it without a digest', () => {
    expect(isAsDesired(web(3), desired)).toBe(true);
    expect(isAsDesired(web(4), desired)).toBe(false);
  });

  test('is written again if it is a standby object', () => {
    const { annotations } = desired.metadata;
    const standby = web(3, { annotations: { ...annotations, 'antipode.dev/standby': '{"changes":[]}' } });
    expect(isAsDesired(standby, desired)).toBe(false);
  });
});

test.each([
  ['scaled here', 5, '2026-01-02T00:00:00Z', 5],
  ['scaled in the source before it was created here', 5, '2025-12-31T00:00:00Z', 3],
  ['scaled to zero', 0, '2026-01-02T00:00:00Z', 3],
])('gets the right replica count on update if it was %s', (_, replicas, time, expected) => {
  const fieldsV1 = { 'f:spec': { 'f:replicas': {} } };
  const scaled = { manager: 'kube-controller-manager', operation: 'Update', subresource: 'scale' };
  const metadata = {
    creationTimestamp: '2026-01-01T00:00:00Z',
    managedFields: [{ ...scaled, time, fieldsV1 }],
  };
  expect(withLiveReplicas(web(3), web(replicas, metadata))).toMatchObject({ spec: { replicas: expected } });
});
