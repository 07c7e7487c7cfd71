import { expect, test } from 'vitest';
import { aWorkload } from '../../../../test/support/objects.ts';
import type { Fields } from '../../../api/fields.ts';
import { hasFailingProgram, whyPodsAreUnready } from './unready-pods.ts';

const workload = { ...aWorkload('StatefulSet', 'shop/db'), metadata: { name: 'db', uid: 'set' } };
const probes = {
  readinessProbe: { exec: { command: ['ping', '-phunter2'] } },
  startupProbe: { tcpSocket: { port: 'sql' } },
};
const aPod = (name: string, status: Fields, app = 'db') => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, uid: name, labels: { app } },
  spec: { containers: [{ name: 'main', ...probes }] },
  status,
});
const anEvent = (uid: string, lastTimestamp: string, message: string) => ({
  apiVersion: 'v1',
  kind: 'Event',
  metadata: { name: 'e' },
  involvedObject: { uid },
  reason: 'Unhealthy',
  lastTimestamp,
  message,
});
const main = (status: Fields) => ({ containerStatuses: [{ name: 'main', ...status }] });
const running = main({ started: true, state: { running: {} } });
const crashed = main({
  state: { waiting: { reason: 'CrashLoopBackOff' } },
  lastState: { terminated: { exitCode: 137, reason: 'OOMKilled', message: 'hunter2' } },
});

test.each([
  [/readiness probe \(exec\)/, running],
  [/startup probe \(tcpSocket on port sql\)/, main({ started: false, state: { running: {} } })],
  [/CrashLoopBackOff.*code 137 \(OOMKilled\)/, crashed],
  [
    /container setup .*code 2/,
    { ...running, initContainerStatuses: [{ name: 'setup', state: { terminated: { exitCode: 2 } } }] },
  ],
  [
    /not scheduled: no memory/,
    { conditions: [{ type: 'PodScheduled', status: 'False', message: 'no memory' }] },
  ],
])('an unready Pod is explained as %s, without its commands and logs', (expected, status) => {
  const text = whyPodsAreUnready(workload, [aPod('db-0', status)], []);

  expect(text).toMatch(expected);
  expect(text).not.toContain('hunter2');
});

test("the workload's crashed Pod is described with its newest Event", () => {
  const pods = [aPod('api-0', crashed, 'api'), aPod('db-0', running), aPod('db-1', crashed)];
  const events = [
    anEvent('db-1', '2', 'newest'),
    anEvent('db-1', '1', 'older'),
    anEvent('db-0', '3', 'other'),
    { ...anEvent('db-1', '4', 'outdated'), reason: 'FailedScheduling' },
  ];

  expect(whyPodsAreUnready(workload, pods, events)).toMatch(/^Pod db-1: .*newest$/);
});

test("without an unready Pod, only the workload's own Event is reported", () => {
  const pods = [aPod('db-0', { conditions: [{ type: 'Ready', status: 'True' }] })];

  expect(whyPodsAreUnready(workload, pods, [])).toBeUndefined();
  expect(whyPodsAreUnready(workload, pods, [anEvent('set', '1', 'exceeded quota')])).toContain(
    'exceeded quota',
  );
});

test.each([
  ['is not scheduled', false, false, {}],
  ['pulls its image', false, false, main({ state: { waiting: { reason: 'ContainerCreating' } } })],
  ['lacks memory', false, false, crashed],
  ['is ready', false, false, main({ ready: true, state: { running: {} } })],
  ['runs', false, true, running],
  ['has exited', true, true, main({ lastState: { terminated: { exitCode: 1 } } })],
])('a Pod that %s has a failing program: %s at first, %s when overdue', (_what, early, late, status) => {
  const pods = [aPod('db-0', status), aPod('api-0', running, 'api')];

  expect([false, true].map((isOverdue) => hasFailingProgram(workload, pods, isOverdue))).toEqual([
    early,
    late,
  ]);
});
