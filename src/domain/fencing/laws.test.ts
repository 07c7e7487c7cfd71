/** The laws, and their exceptions, are stated in testing/explore.ts. */
import { expect, test } from 'vitest';
import { explore } from '../../../test/support/fencing/explore.ts';
import type { Rules } from '../../../test/support/fencing/world.ts';
import { reduce } from '../execution/reducer.ts';
import { mayReplace } from './epochs.ts';
import { mayOpen } from './keep.ts';

/** Each is about three seconds of computing, or less. */
const ON_A_BUSY_MACHINE = 300_000;
const REAL: Rules = { mayReplace, mayOpen, reduce };

test.each([
  { moves: 1, mishaps: 3, names: 2, among: 'withdraw does not wait for a lost region' },
  { moves: 2, mishaps: 2, names: 1, among: 'the write of reopen to away is delayed' },
  { moves: 3, mishaps: 1, names: 1, among: 'a failover to home begins' },
])(
  'no history of $moves moves with $mishaps mishaps and $names names breaks a law',
  ({ among, ...size }) => {
    const { broken, happened, states } = explore(size, REAL);

    expect(broken).toBeUndefined();
    expect(happened).toContain(among);
    expect(states).toBeGreaterThan(1000);
  },
  ON_A_BUSY_MACHINE,
);

const forgetful: Rules['reduce'] = (steps, pass) => {
  const observations = new Map(
    [...pass.observations].map(([id, seen]) => [
      id,
      seen.kind === 'applied' ? { ...seen, kind: 'failed' as const } : seen,
    ]),
  );
  return reduce(steps, { ...pass, observations });
};

test.each<[string, string, Partial<Rules>, string]>([
  ['gates took every write', 'oneActive', { mayReplace: () => true }, 'the delayed write arrives'],
  [
    'the keeper did not wait for Pods to end',
    'oneActive',
    { mayOpen: () => true },
    'the keeper closes, and Pods take their time',
  ],
  [
    'a name were given up without a look at it',
    'namesServed',
    { reduce: forgetful },
    'dns/1 has its effect, and the operator dies',
  ],
])('if %s, the law %s would be broken', (_, law, rules, turn) => {
  const { broken } = explore({ moves: 1, mishaps: 2, names: 1 }, { ...REAL, ...rules });

  expect(broken).toEqual({ law, by: expect.arrayContaining([turn]) });
});

test('if the keeper never opened a region, there would be states without a way out', () => {
  const { broken } = explore({ moves: 1, mishaps: 1, names: 0 }, { ...REAL, mayOpen: () => false });

  expect(broken?.law).toBe('wayOut');
});
