import { expect, it } from 'vitest';
import { shopSpec } from '../../../test/support/dr-scenario/inputs.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anEnded, plan } from '../../../test/support/report/execution.ts';
import { drExecutionSpec } from '../../api/v1alpha1/dr-execution.ts';
import { continuationOf, openJournal } from './journal.ts';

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

const REFUSED = expect.stringContaining('--restart');
const CONTINUED = expect.objectContaining({ last: expect.objectContaining({ name: 'first' }) });
const REPLACED = expect.objectContaining({ last: undefined, replaces: true });

it.each([
  [true, 'Running', {}, REFUSED],
  [true, 'Failed', {}, REFUSED],
  [true, 'Succeeded', {}, REFUSED],
  [false, 'Running', { rehearsal: true }, REFUSED],
  [true, 'Running', { rehearsal: true }, CONTINUED],
  [false, 'Running', {}, CONTINUED],
  [false, 'Running', { rehearsal: true, point: 'another' }, REFUSED],
  [true, 'Running', { restart: true }, REPLACED],
  [false, 'Running', { rehearsal: true, restart: true }, REPLACED],
] as const)(
  'changes the mode only by starting again: rehearsal %s, %s, repeated with %j',
  async (isRehearsal, phase, options, expected) => {
    const { spec, status } = anEnded({ plan, steps: [] });
    const { cluster } = memoryCluster('eu-north', {});
    const open = () => openJournal(cluster, 'antipode-system', { namespace: 'dr', name: 'shop' }, signal);
    const entry = { name: 'first', spec: drExecutionSpec.parse(spec), status: { ...status, phase } };
    await (await open()).save({ ...entry, isRehearsal }, signal);

    const continuation = await continuationOf((await open()).last, options, cluster, signal);

    expect(continuation).toEqual(expected);
  },
);

it.each([
  [undefined, true],
  [{ namespace: 'dr', name: 'shop', spec: shopSpec }, false],
])('reads the mode of a journal of 0.5.0 from its successor (%#)', async (successor, isRehearsal) => {
  const { cluster } = memoryCluster('eu-north', {});
  const open = () => openJournal(cluster, 'antipode-system', { namespace: 'dr', name: 'shop' }, signal);
  const spec = drExecutionSpec.parse({ scenario: 'shop', kind: 'Failover' });
  await (await open()).save({ name: 'first', spec, status: {}, successor }, signal);

  expect((await open()).last?.isRehearsal).toBe(isRehearsal);
});
