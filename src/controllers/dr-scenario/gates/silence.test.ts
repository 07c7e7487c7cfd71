import { expect, test } from 'vitest';
import { seconds } from '../../../domain/time.ts';
import { KubeError } from '../../../kube/errors.ts';
import { manualClock } from '../../../testing/manual-clock.ts';
import { partialCluster } from '../../../testing/region.ts';
import { silenceOf } from './silence.ts';

test('a hundred scenarios ask a lost region once, and notice within a second that it is back', async () => {
  const clock = manualClock();
  let calls = 0;
  const raw = async () => {
    calls += 1;
    if (calls === 1) throw new KubeError('Unreachable', 'connection refused', { cluster: 'eu-west' });
    return '{}';
  };
  const isSilent = silenceOf(
    { region: () => ({ kind: 'available', cluster: partialCluster('eu-west', { raw }) }) },
    clock,
  );

  const answers = await Promise.all(Array.from({ length: 100 }, () => isSilent('eu-west')));
  await clock.advance(seconds(1));

  expect([answers.every(Boolean), await isSilent('eu-west'), calls]).toEqual([true, false, 2]);
});
