import { expect, test } from 'vitest';
import type { KubeObject } from '../../api/object.ts';
import { minutes } from '../../domain/base/time.ts';
import { describeStage, isEnd, type Ongoing, stageOf, stageTimeout } from './stage.ts';

const withStatus = (status: object, kind = 'Backup'): KubeObject => ({
  apiVersion: 'velero.io/v1',
  kind,
  metadata: { name: 'b' },
  status,
});

function ongoing(status: object, kind?: string): Ongoing {
  const stage = stageOf(withStatus(status, kind));
  if (isEnd(stage)) throw new Error(`it has ended as ${stage.kind}`);
  return stage;
}

test.each([
  [{}, 'untaken'],
  [{ phase: 'New' }, 'untaken'],
  [{ phase: 'Queued', queuePosition: 2 }, 'queued'],
  [{ phase: 'ReadyToStart' }, 'queued'],
  [{ phase: 'InProgress' }, 'running'],
  [{ phase: 'WaitingForPluginOperations' }, 'running'],
  [{ phase: 'WaitingForPluginOperationsPartiallyFailed' }, 'running'],
  [{ phase: 'Finalizing' }, 'running'],
  [{ phase: 'FinalizingPartiallyFailed' }, 'running'],
  [{ phase: 'Completed' }, 'completed'],
  [{ phase: 'PartiallyFailed' }, 'partially-failed'],
  [{ phase: 'Failed' }, 'failed'],
  [{ phase: 'FailedValidation' }, 'failed'],
  [{ phase: 'Deleting' }, 'failed'],
])('a status of %o is %s', (status, kind) => {
  expect(stageOf(withStatus(status)).kind).toBe(kind);
});

test('a validation failure is described with its errors', () => {
  const refused = stageOf(
    withStatus({ phase: 'FailedValidation', validationErrors: ['no such location', 'bad filter'] }),
  );

  expect(refused).toEqual({ kind: 'failed', reason: 'validation failed: no such location; bad filter' });
});

test('progress is reported in objects, and in volumes once the objects are done', () => {
  const objects = { phase: 'InProgress', progress: { itemsBackedUp: 12, totalItems: 40 } };
  const volumes = {
    phase: 'WaitingForPluginOperations',
    backupItemOperationsAttempted: 3,
    backupItemOperationsCompleted: 1,
  };
  const restored = {
    phase: 'WaitingForPluginOperations',
    restoreItemOperationsAttempted: 2,
    restoreItemOperationsFailed: 1,
  };

  expect(describeStage(ongoing(objects))).toBe('12 of 40 objects');
  expect(describeStage(ongoing(volumes))).toBe('1 of 3 volumes');
  expect(describeStage(ongoing(restored, 'Restore'))).toBe('1 of 2 volumes');
});

test('only terminal phases count as finished', () => {
  const phases = ['', 'Queued', 'InProgress', 'Completed', 'PartiallyFailed', 'Failed'];

  expect(phases.filter((phase) => isEnd(stageOf(withStatus({ phase }))))).toEqual([
    'Completed',
    'PartiallyFailed',
    'Failed',
  ]);
});

test('a data transfer may take hours, and an object the snapshot timeout plus ten minutes', () => {
  const running = ongoing({ phase: 'InProgress' });
  const moving = ongoing({ phase: 'WaitingForPluginOperations' });

  expect(stageTimeout(running, minutes(20))).toBe(minutes(30));
  expect(stageTimeout(moving, minutes(5))).toBeGreaterThan(minutes(4 * 60));
  expect(stageTimeout(ongoing({}), minutes(5))).toBe(minutes(1));
});
