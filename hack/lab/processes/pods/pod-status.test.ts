import { describe, expect, test } from 'vitest';
import { type ContainerState, podSchema, reportedStates } from './pod.ts';
import { lost, podStatus, terminated, WAITING } from './pod-status.ts';

const NOW = '2026-01-01T00:00:00Z';
const running: ContainerState = { running: { startedAt: NOW } };
const completed: ContainerState = { terminated: { exitCode: 0, reason: 'Completed' } };
const failed: ContainerState = { terminated: { exitCode: 3, reason: 'Error' } };

const pod = podSchema.parse({
  metadata: { name: 'probe', namespace: 'shop', uid: 'u' },
  spec: {
    initContainers: [{ name: 'wait', image: 'node' }],
    containers: [
      { name: 'ask', image: 'node' },
      { name: 'never-run', image: 'node' },
    ],
  },
});

test.each<[string, readonly ContainerState[], string]>([
  ['before anything started', [WAITING, WAITING], 'Pending'],
  ['while an init container runs', [running, WAITING], 'Pending'],
  ['when an init container failed', [failed, WAITING], 'Failed'],
  ['while the container runs', [completed, running], 'Running'],
  ['when all completed', [completed, completed], 'Succeeded'],
  ['when the container failed', [completed, failed], 'Failed'],
])('%s the phase is right', (_when, states, phase) => {
  expect(podStatus(pod, states, NOW)).toMatchObject({ phase });
});

test('init containers and the one after them are reported separately', () => {
  expect(podStatus(pod, [completed, running], NOW)).toMatchObject({
    initContainerStatuses: [{ name: 'wait', ready: true, state: completed }],
    containerStatuses: [{ name: 'ask', ready: true, state: running }],
  });
});

describe('the message of a container', () => {
  const fallbackToLogs = { terminationMessagePolicy: 'FallbackToLogsOnError' };

  test('is the tail of its output if it fails with FallbackToLogsOnError', () => {
    const output = Buffer.from(`${'x'.repeat(5000)}\n${'line\n'.repeat(100)}the end\n`);

    const { message = '' } = terminated(fallbackToLogs, 1, output);

    expect(message.trimEnd().split('\n')).toHaveLength(80);
    expect(message.endsWith('line\nthe end\n')).toBe(true);
    expect(terminated(fallbackToLogs, 1, Buffer.from('y'.repeat(5000))).message).toHaveLength(2048);
  });

  test('is omitted otherwise', () => {
    const output = Buffer.from('said');

    expect(terminated(fallbackToLogs, 0, output)).toEqual({ exitCode: 0, reason: 'Completed' });
    expect(terminated({}, 1, output)).toEqual({ exitCode: 1, reason: 'Error' });
  });
});

test('an unfinished Pod fails when its region is lost', () => {
  for (const states of [
    [running, WAITING],
    [completed, WAITING],
    [completed, running],
  ]) {
    expect(podStatus(pod, lost(states), NOW)).toMatchObject({ phase: 'Failed' });
  }
  expect(lost([completed, completed])).toEqual([completed, completed]);
});

test('a status that the API server kept is read back', () => {
  const state = { terminated: { exitCode: 137, reason: 'Error', startedAt: null, finishedAt: null } };

  const read = podSchema.parse({ ...pod, status: { phase: 'Failed', containerStatuses: [{ state }] } });

  expect(reportedStates(read)).toEqual([state]);
});
