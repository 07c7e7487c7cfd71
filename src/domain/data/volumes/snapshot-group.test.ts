import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { groupLabels } from './snapshot-group.ts';

const pvc = (name: string, labels: Readonly<Record<string, string>>) =>
  anObject('PersistentVolumeClaim', `shop/${name}`, { metadata: { labels } });

test('selects the group by labels that all members share and no other PVC matches', () => {
  const members = [pvc('log', { app: 'db', part: 'log' }), pvc('table', { app: 'db', part: 'table' })];

  expect(groupLabels(members, [pvc('cache', { app: 'web' })])).toEqual({ app: 'db' });
});

test('forms no group if the labels would also select another PVC', () => {
  const members = [pvc('log', { app: 'db' }), pvc('table', { app: 'db' })];

  expect(groupLabels(members, [pvc('old', { app: 'db', state: 'unused' })])).toBeUndefined();
});

test('forms no group for PVCs without a common label, or for a single PVC', () => {
  expect(groupLabels([pvc('log', { a: '1' }), pvc('table', { a: '2' })], [])).toBeUndefined();
  expect(groupLabels([pvc('log', {}), pvc('table', {})], [])).toBeUndefined();
  expect(groupLabels([pvc('log', { app: 'db' })], [])).toBeUndefined();
  expect(groupLabels([], [])).toBeUndefined();
});
