import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { anyClassOf, classesOf } from './snapshot-class.ts';

const aClass = (name: string, driver: string, annotations: Record<string, string> = {}) =>
  anObject('VolumeSnapshotClass', name, { driver, metadata: { name, annotations } });
const standard = { 'snapshot.storage.kubernetes.io/is-default-class': 'true' };

test.each([
  { classes: [], all: [], chosen: undefined, any: undefined },
  { classes: [aClass('only', 'ebs')], all: ['only'], chosen: 'only', any: 'only' },
  { classes: [aClass('only', 'nfs')], all: [], chosen: undefined, any: undefined },
  {
    classes: [aClass('cold', 'ebs', standard), aClass('archive', 'ebs')],
    all: ['archive', 'cold'],
    chosen: 'cold',
    any: 'cold',
  },
  {
    classes: [aClass('b', 'ebs'), aClass('a', 'ebs')],
    all: ['a', 'b'],
    chosen: undefined,
    any: 'a',
  },
  {
    classes: [aClass('nas', 'nfs', standard), aClass('b', 'ebs'), aClass('a', 'ebs')],
    all: ['a', 'b'],
    chosen: undefined,
    any: 'a',
  },
])('picks the default class of a driver, or else its only one: $all', (row) => {
  expect(classesOf('ebs', row.classes)).toEqual({ all: row.all, standard: row.chosen });
  expect(anyClassOf('ebs', row.classes)).toBe(row.any);
});
