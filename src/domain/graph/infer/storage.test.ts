import { describe, expect, it } from 'vitest';
import { references } from '../../../../test/support/graph/references.ts';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import { refKey } from '../../../api/object.ts';

const setOf = (replicas: number, start = 0, templates: readonly string[] = ['data']) =>
  aWorkload(
    'StatefulSet',
    'shop/db',
    {},
    {
      replicas,
      ordinals: { start },
      volumeClaimTemplates: templates.map((name) => ({ metadata: { name } })),
    },
  );
const pvc = (name: string) => anObject('PersistentVolumeClaim', `shop/${name}`);

const lookedUp = (...objects: Parameters<typeof references>[0]) =>
  references(objects, { infer: true })
    .missing.filter(({ rule }) => rule === 'claim-of-template')
    .map(({ to }) => refKey(to));
const found = (...objects: Parameters<typeof references>[0]) =>
  references(objects, { infer: true })
    .edges.filter(({ rule }) => rule === 'claim-of-template')
    .map(({ to }) => to);

describe('the PVCs of a StatefulSet', () => {
  it('are looked up by name, from its first ordinal to its last', () => {
    expect(lookedUp(setOf(3, 5))).toEqual([
      'PersistentVolumeClaim/shop/data-db-5',
      'PersistentVolumeClaim/shop/data-db-6',
      'PersistentVolumeClaim/shop/data-db-7',
    ]);
    expect(lookedUp(setOf(100))).toHaveLength(100);
    expect(lookedUp(setOf(0))).toEqual([]);
  });

  it('need a bounded number of lookups for two billion replicas or a thousand templates', () => {
    const templates = Array.from({ length: 1000 }, (_, index) => `t${index}`);

    expect(lookedUp(setOf(2 ** 31 - 1)).length).toBeLessThan(300);
    expect(lookedUp(setOf(2 ** 31 - 1, 0, templates)).length).toBeLessThanOrEqual(1000);
  });

  it('are matched at any ordinal if they are known and within its range', () => {
    const adopted = [pvc('data-db-1005'), pvc('data-db-900000')];
    const others = ['data-db-4', 'data-db-1000005', 'data-db-01005', 'logs-db-1005', 'data-db-x'].map(pvc);

    expect(found(setOf(1_000_000, 5), ...adopted, ...others)).toEqual([
      'PersistentVolumeClaim/shop/data-db-1005',
      'PersistentVolumeClaim/shop/data-db-900000',
    ]);
  });
});
