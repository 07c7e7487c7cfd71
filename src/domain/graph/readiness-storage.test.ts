import { describe, expect, it } from 'vitest';
import { context, formatVerdict, plain, type ReadinessRow } from '../../../test/support/graph/readiness.ts';
import { anObject } from '../../../test/support/objects.ts';
import { readinessOf } from './readiness.ts';

const rows: readonly ReadinessRow[] = [
  ['PVC, bound', plain('PersistentVolumeClaim', {}, { phase: 'Bound' }), 'ready'],
  ['PVC, lost', plain('PersistentVolumeClaim', {}, { phase: 'Lost' }), 'failed: its volume is lost'],
  [
    'PVC, pending',
    plain('PersistentVolumeClaim', { storageClassName: 'fast' }, { phase: 'Pending' }),
    'progressing: waiting for a volume of class fast',
  ],
  [
    'PVC, pending without class',
    plain('PersistentVolumeClaim', {}, { phase: 'Pending' }),
    'progressing: waiting for a volume',
  ],
  [
    'PVC, waiting for its first consumer',
    plain('PersistentVolumeClaim', { storageClassName: 'lazy' }, { phase: 'Pending' }),
    'ready',
  ],
  [
    'PVC, waiting for its first consumer through the legacy annotation',
    anObject('PersistentVolumeClaim', 'shop/data', {
      metadata: { annotations: { 'volume.beta.kubernetes.io/storage-class': 'lazy' } },
      spec: {},
      status: { phase: 'Pending' },
    }),
    'ready',
  ],
  [
    'PVC, pending with a pre-bound volume',
    plain('PersistentVolumeClaim', { storageClassName: 'lazy', volumeName: 'pv' }, { phase: 'Pending' }),
    'progressing: waiting for a volume of class lazy',
  ],
];

describe('readinessOf', () => {
  it.each(rows)('%s', (_, object, expected) => {
    expect(formatVerdict(readinessOf(object, context))).toBe(expected);
  });
});
