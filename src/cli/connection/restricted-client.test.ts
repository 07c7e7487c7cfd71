import { describe, expect, it } from 'vitest';
import { fakeCluster } from '../../../test/support/cli/clusters.ts';
import { anObject } from '../../../test/support/objects.ts';
import { restrictedClient } from './restricted-client.ts';

const { signal } = new AbortController();
const object = anObject('Secret', 'shop/a');
const [SECRETS] = await fakeCluster('any', [object]).cluster.discover(signal);
const types = SECRETS === undefined ? [] : [SECRETS];

describe('a restricted client', () => {
  it.each(types)('allows reads and dry runs', async (type) => {
    const fake = fakeCluster('objective', [object]);
    const cluster = restrictedClient(fake.cluster);

    expect(await cluster.get(type, { namespace: 'shop', name: 'a' }, signal)).toBe(object);
    await cluster.apply(object, { fieldManager: 'x', dryRun: true }, signal);

    expect(fake.dryRuns).toEqual([object]);
  });

  it.each(types)('refuses every write before it is sent', async (type) => {
    const fake = fakeCluster('objective', [object]);
    const cluster = restrictedClient(fake.cluster);
    const key = { namespace: 'shop', name: 'a' };

    const attempts = [
      cluster.apply(object, { fieldManager: 'x' }, signal),
      cluster.create(object, signal),
      cluster.replace(object, signal),
      cluster.mergePatch(type, key, {}, signal),
      cluster.remove(type, key, signal),
    ];

    for (const attempt of attempts) await expect(attempt).rejects.toThrow('never writes to objective');
    expect(fake.writes).toEqual([]);
  });
});
