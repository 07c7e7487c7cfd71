import { expect, test } from 'vitest';
import type { KubeObject } from '../../../api/object.ts';
import { minutes, seconds } from '../../base/time.ts';
import { failure, type MoverResult } from './task.ts';
import { HEARTBEAT, type LastResult, NO_TASK, podGroups, serveTasks, waitFor } from './waiting.ts';

const object = (spec: object, metadata = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Object',
  metadata: { name: 'a', ...metadata },
  spec,
});

test.each([
  ['a folder of the node', { hostPath: {} }, undefined, minutes(5), minutes(2)],
  ['a CSI volume without attachments', { csi: {} }, { attachRequired: false }, minutes(5), minutes(2)],
  ['a cloud disk', { csi: {} }, {}, minutes(5), seconds(30)],
  ['a CSI volume without a CSIDriver', { csi: {} }, undefined, minutes(5), seconds(30)],
  ['an NFS share', { nfs: {} }, undefined, undefined, undefined],
  ['a shared volume', { hostPath: {}, accessModes: ['ReadWriteMany'] }, undefined, undefined, undefined],
])('how long a mover waits with %s', (_what, spec, driverSpec, betweenCopies, forMove) => {
  const [volume, driver] = [
    object({ accessModes: ['ReadWriteOnce'], ...spec }),
    driverSpec && object(driverSpec),
  ];

  expect(waitFor({ kind: 'Copies', rpo: minutes(1) }, volume, driver)).toBe(betweenCopies);
  expect(waitFor({ kind: 'Copies', rpo: minutes(5) }, volume, driver)).toBeUndefined();
  expect(waitFor({ kind: 'Lock' }, volume, driver)).toBe(betweenCopies && minutes(2));
  expect(waitFor({ kind: 'Move' }, volume, driver)).toBe(forMove);
});

test('only a cloud disk stays attached for a failover, and is held in its hand-over', () => {
  const disk = (accessModes = ['ReadWriteOnce']) => object({ accessModes, csi: {} });
  const waits = (volume: KubeObject, driverSpec: object) =>
    ([{ kind: 'Copies', rpo: minutes(600), isStandby: true }, { kind: 'Hold' }] as const).map((occasion) =>
      waitFor(occasion, volume, object(driverSpec)),
    );

  expect(waits(disk(), {})).toEqual([minutes(65), seconds(50)]);
  expect(waits(disk(), { attachRequired: false })).toEqual([undefined, undefined]);
  expect(waits(disk(['ReadWriteOncePod']), {})).toEqual([undefined, undefined]);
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

const DONE = { kind: 'Checked' } as const;

function aMover(taskFile: object) {
  const tasks = new Map<number, (result: MoverResult) => void>();
  const [printed, exits]: [unknown[], LastResult[]] = [[], []];
  const server = serveTasks(taskFile, {
    run: ({ taskId }, onResult) => void tasks.set(taskId, onResult),
    print: (line) => void printed.push(JSON.parse(line)),
    exit: (last) => void exits.push(last),
  });
  const tick = (count: number): void => Array.from({ length: count }).forEach(() => server.onTick());
  return { ...server, tick, tasks, printed, exits };
}

test('a result from before the operator listened is repeated', () => {
  const mover = aMover({ taskId: 1 });
  mover.tasks.get(1)?.(DONE);
  mover.printed.length = 0;

  mover.onLine(HEARTBEAT);

  expect(mover.printed).toEqual([{ taskId: 1, result: DONE }]);
});

test('without its operator, a mover finishes its task, refuses a late one, and ends with the result', () => {
  const mover = aMover(NO_TASK);
  mover.onLine('{"taskId":1}');

  mover.tick(6);
  mover.onLine('{"taskId":2}');
  expect(mover.exits).toEqual([]);
  mover.tasks.get(1)?.(DONE);

  expect([...mover.tasks.keys()]).toEqual([1]);
  expect(mover.exits).toEqual([{ ...DONE, taskId: 1 }]);
});

test('heartbeats keep it, a truncated task is not run, and a failure ends it', () => {
  const mover = aMover(NO_TASK);
  for (const line of [HEARTBEAT, '{"taskId":1', HEARTBEAT, '{"taskId":2}']) {
    mover.onLine(line);
    mover.tick(5);
  }

  mover.tasks.get(2)?.(failure('Stalled', ''));

  expect(mover.exits).toMatchObject([{ reason: 'Stalled', taskId: 2 }]);
});
