import { expect, test, vi } from 'vitest';
import { recordingLog } from '../../../../test/support/kube/recording-log.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { partialCluster } from '../../../../test/support/region.ts';
import { createEventRecorder } from './event-recorder.ts';

test('a full queue counts every dropped Event, logs one line, and still takes a warning', () => {
  const [log, onFailed, stop] = [recordingLog(), vi.fn<() => void>(), new AbortController()];
  const cluster = partialCluster('objective', { create: async (event) => event });
  const events = createEventRecorder(
    { cluster, clock: manualClock(), log, identity: 'a', onFailed },
    stop.signal,
  );

  for (let index = 0; index <= 2000; index++)
    events.record(
      { apiVersion: 'v1', kind: 'Pod', metadata: { name: `web-${index}` } },
      'Normal',
      'Started',
      '',
    );
  events.record({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'db' } }, 'Warning', 'Failed', '');
  stop.abort();

  expect(onFailed).toHaveBeenCalledTimes(1500);
  expect(log.lines).toHaveLength(1);
});

test.each(['Normal', 'Warning'] as const)(
  'a flood of %s Events does not silence another warning',
  async (type) => {
    const [reasons, onFailed, stop] = [[] as unknown[], vi.fn<() => void>(), new AbortController()];
    const cluster = partialCluster('objective', {
      create: async (event) => {
        reasons.push(event['reason']);
        return event;
      },
    });
    const events = createEventRecorder(
      { cluster, clock: manualClock(), log: recordingLog(), identity: 'a', onFailed },
      stop.signal,
    );
    const shop = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'shop' } };

    for (let index = 0; index < 30; index++) events.record(shop, type, 'Noisy', String(index));
    events.record(shop, 'Warning', 'FencesLeft', '');

    expect(onFailed).toHaveBeenCalledTimes(5);
    await expect.poll(() => reasons.at(-1)).toBe('FencesLeft');
    stop.abort();
  },
);
