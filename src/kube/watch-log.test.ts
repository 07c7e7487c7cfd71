import { expect, test } from 'vitest';
import { recordingLog } from '../../test/support/kube/recording-log.ts';
import { manualClock } from '../../test/support/manual-clock.ts';
import { minutes, seconds } from '../domain/time.ts';
import { watchLog } from './watch-log.ts';

function listen() {
  const clock = manualClock();
  const heard = recordingLog();
  const log = watchLog(heard, clock);
  const repeat = async (reason: string, times: number): Promise<void> => {
    for (let time = 0; time < times; time += 1) {
      log.warn({ reason }, 'a watch starts anew');
      await clock.advance(seconds(10));
    }
  };
  return { clock, heard, repeat };
}

test('trouble that goes on is told at once, and then less and less often', async () => {
  const { heard, repeat } = listen();
  await repeat('Unreachable', 6);
  expect(heard.lines.map(({ fields }) => fields)).toEqual([{ reason: 'Unreachable' }]);
  await repeat('Unreachable', 6 * 59);
  expect(heard.lines).toHaveLength(6);
  expect(heard.lines.at(-1)?.fields).toEqual({ reason: 'Unreachable', repeated: 95 });
});

test('other trouble, and the same once it was over, is told at once', async () => {
  const { clock, heard, repeat } = listen();
  await repeat('Unreachable', 3);
  await repeat('Unauthorized', 3);
  expect(heard.lines).toHaveLength(2);
  await clock.advance(minutes(6));
  await repeat('Unreachable', 1);
  expect(heard.lines.at(-1)?.fields).toEqual({ reason: 'Unreachable' });
});
