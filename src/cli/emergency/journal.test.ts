import { expect, it } from 'vitest';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { drExecutionSpec } from '../../api/v1alpha1/dr-execution.ts';
import { openJournal } from './journal.ts';

const { signal } = new AbortController();

it('continues the journal of an earlier run', async () => {
  const entry = {
    name: 'first',
    spec: drExecutionSpec.parse({ scenario: 'shop', kind: 'Failover' }),
    status: {},
  };
  const { cluster } = memoryCluster('eu-north', {});
  const open = () => openJournal(cluster, 'antipode-system', { namespace: 'dr', name: 'shop' }, signal);

  await (await open()).save(entry, signal);

  expect((await open()).last?.name).toBe('first');
});
