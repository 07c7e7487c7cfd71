import { expect, test } from 'vitest';
import type { LeftOut } from '../types.ts';
import { selectsNothing } from './selects-nothing.ts';

const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'storage' } };
const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'token', namespace: 'storage' } };
const authority: LeftOut = { key: 'ConfigMap/storage/kube-root-ca.crt', reason: 'ClusterOwned' };
const disks: LeftOut = { key: 'Node.longhorn.io/storage/machine-1', reason: 'ClusterOwned' };

test.each([
  ['an empty namespace', [namespace], [authority], true],
  ['a namespace with an object', [namespace, secret], [authority], false],
  ['a namespace with nothing but the disks of its region', [namespace], [authority, disks], false],
])('%s', (_what, objects, leftOut, isNothing) => {
  expect(selectsNothing(objects, leftOut)).toBe(isNothing);
});
