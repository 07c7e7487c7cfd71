import { expect, test } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { anObject } from '../../../test/support/objects.ts';
import { RECOVERY_POINT_ANNOTATION, SCENARIO_LABEL } from '../../api/ownership.ts';
import { prepare, withDataNotes } from './prepare.ts';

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
