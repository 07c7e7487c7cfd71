import { expect, test } from 'vitest';
import { failure, type MoverResult } from './task.ts';
import { HEARTBEAT, type LastResult, NO_TASK, serveTasks } from './task-channel.ts';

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
