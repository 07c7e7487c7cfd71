import { expect, test } from 'vitest';
import type { KubeObject } from '../../../api/object.ts';
import { minutes, seconds } from '../../base/time.ts';
import { podGroups, waitFor } from './waiting.ts';

const object = (spec: object, metadata = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Object',
  metadata: { name: 'a', ...metadata },
  spec,
});

test.each([
  ['a folder of the node', { hostPath: {} }, undefined, minutes(5), minutes(2)],
  ['a CSI volume without attachments', { csi: {} }, { attachRequired: false }, minutes(5), minutes(2)],
  ['a cloud disk', { csi: {} }, {}, undefined, seconds(30)],
  ['a CSI volume without a CSIDriver', { csi: {} }, undefined, undefined, seconds(30)],
  ['a shared volume', { hostPath: {}, accessModes: ['ReadWriteMany'] }, undefined, undefined, undefined],
])('how long a mover waits with %s', (_what, spec, driverSpec, betweenCopies, forMove) => {
  const [volume, driver] = [
    object({ accessModes: ['ReadWriteOnce'], ...spec }),
    driverSpec && object(driverSpec),
  ];

  expect(waitFor({ kind: 'Copies', rpo: minutes(1) }, volume, driver)).toBe(betweenCopies);
  expect(waitFor({ kind: 'Copies', rpo: minutes(5) }, volume, driver)).toBeUndefined();
  expect(waitFor({ kind: 'Move' }, volume, driver)).toBe(forMove);
});

const read = (name: string, { namespace = 'shop', nodeName = 'a', mayShare = true } = {}) => ({
  claim: object({}, { namespace }),
  volume: object({}, { name }),
  user: object({ nodeName }),
  wait: minutes(2),
  mayShare,
});

test('only small volumes of one namespace and node share a Pod', () => {
  const groups = podGroups([
    ...Array.from({ length: 10 }, (_, index) => read(`small-${index}`)),
    read('large', { mayShare: false }),
    read('elsewhere', { nodeName: 'b' }),
    read('theirs', { namespace: 'pay' }),
  ]);

  expect(groups.map(({ length }) => length)).toEqual([8, 2, 1, 1, 1]);
});
