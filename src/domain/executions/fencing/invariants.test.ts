/** Model-checks the fencing invariants, which test/support/fencing/explore.ts states with their exceptions. */
import { expect, test } from 'vitest';
import { explore } from '../../../../test/support/fencing/explore.ts';
import type { Rules } from '../../../../test/support/fencing/world.ts';
import { reduce } from '../../records/journal/reducer.ts';
import { mayUnfence } from './decisions.ts';
import { mayReplace } from './epochs.ts';

/** Each case needs up to about three seconds of CPU time. */
const ON_A_BUSY_MACHINE = 300_000;
const REAL: Rules = { mayReplace, mayOpen: mayUnfence, reduce };

test.each([
  { moves: 1, mishaps: 3, names: 2, among: 'withdraw does not wait for a lost region' },
  { moves: 2, mishaps: 2, names: 1, among: 'the write of reopen to away is delayed' },
  { moves: 3, mishaps: 1, names: 1, among: 'a failover to home begins' },
])(
  'no history of $moves moves with $mishaps faults and $names DNS records violates an invariant',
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
  ['fences accepted every write', 'oneActive', { mayReplace: () => true }, 'the delayed write arrives'],
  [
    'the fence reconciler did not wait for Pods to end',
    'oneActive',
    { mayOpen: () => true },
    'the fence reconciler fences, and Pods are slow to terminate',
  ],
  [
    'a DNS step failed without checking its record',
    'namesServed',
    { reduce: forgetful },
    'dns/1 has its effect, and the operator dies',
  ],
])('if %s, the invariant %s would be violated', (_, law, rules, turn) => {
  const { broken } = explore({ moves: 1, mishaps: 2, names: 1 }, { ...REAL, ...rules });

  expect(broken).toEqual({ law, by: expect.arrayContaining([turn]) });
});

test('if the fence reconciler never unfenced a region, some states could not recover', () => {
  const { broken } = explore({ moves: 1, mishaps: 1, names: 0 }, { ...REAL, mayOpen: () => false });

  expect(broken?.law).toBe('wayOut');
});
