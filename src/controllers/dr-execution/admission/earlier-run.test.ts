import { expect, test } from 'vitest';
import { EMPTY_STORE, worldOf } from '../../../../test/support/dr-execution/world.ts';
import { reportKey } from '../../../replication/points/layout.ts';
import { checkNotRunBefore } from './earlier-run.ts';

test.each([
  ['failover-1', 'AlreadyRun'],
  ['failover-1-again', undefined],
])('an unreadable report of %s gives failover-1 the refusal %s', async (name, rule) => {
  const key = `${reportKey({ namespace: 'dr', name: 'shop' }, { name, uid: 'abcdef12' })}.json`;
  const store = { ...EMPTY_STORE, list: async () => [key], get: async () => Buffer.from('{"cut') };

  const refusal = await checkNotRunBefore(worldOf([]).execution, store, new AbortController().signal);

  expect(refusal?.rule).toBe(rule);
});
