import { expect, test } from 'vitest';
import { depsOf, scenarioSpec } from '../../../../test/support/dr-execution/world.ts';
import { partialEngine, servicesOf } from '../../../../test/support/services.ts';
import type { RegionalCopies } from '../../../replication/engine.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { removeUsedCopies } from './regional-copy.ts';

test('one failed request leaves no regional copy in the active region', async () => {
  const errors = [new KubeError('Unavailable', 'leader changed', { cluster: 'eu-west' })];
  const stored = new Set(['p1']);
  const copies: RegionalCopies = {
    sync: async () => undefined,
    open: async () => undefined,
    complete: async () => [],
    remove: async () => {
      const error = errors.pop();
      if (error !== undefined) throw error;
      stored.clear();
    },
  };
  const scenario = { namespace: 'dr', name: 'shop', uid: 'u' };

  await removeUsedCopies(
    { scenario, spec: scenarioSpec, point: 'p2', listed: new Set(), guard: {}, departurePoint: 'p1' },
    depsOf({ ...servicesOf(() => partialEngine({ regionalCopies: () => copies })) }),
    new AbortController().signal,
  );

  expect(stored.size).toBe(0);
});
