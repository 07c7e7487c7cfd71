import { expect, test } from 'vitest';
import { describeRpo, observeRpo } from './rpo.ts';

const metricsAt = (age: number): string => `antipode_rpo_seconds{scenario="dr/shop",kind="target"} 30
antipode_rpo_seconds{scenario="dr/shop",kind="current"} ${age}
antipode_rpo_seconds{scenario="dr/reviews",kind="current"} 55
`;

test("it reports the shop's greatest age until the work ends, despite a missing sample", async () => {
  const samples = [metricsAt(21.5), '', metricsAt(3)];
  let finish: (value: unknown) => void = () => undefined;
  const work = new Promise((resolve) => (finish = resolve));

  const observed = await observeRpo(() => {
    if (samples.length === 1) finish(undefined);
    return Promise.resolve(samples.shift() ?? '');
  }, work);

  expect(observed).toEqual({ targetSeconds: 30, worstSeconds: 21.5 });
});

test('it ends with the error of the work', async () => {
  await expect(observeRpo(() => Promise.resolve(''), Promise.reject(new Error('no')))).rejects.toThrow('no');
});

test.each([
  [20, 25, 'held'],
  [31, 25, 'MISSED'],
  [20, 31, 'MISSED'],
])('an age of %i s and a loss of %i s: the RPO of 30 s %s', (worstSeconds, lost, result) => {
  expect(describeRpo({ targetSeconds: 30, worstSeconds }, lost)).toContain(result);
});
