import { expect, it } from 'vitest';
import { shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { partialCluster } from '../../../../test/support/region.ts';
import { partialEngine } from '../../../../test/support/services.ts';
import { minutes } from '../../../domain/base/time.ts';
import type { Clusters } from '../../../system/kube/cluster.ts';
import { keyFromText } from '../../../system/kube/controller/reconciler.ts';
import { createGarbageCollection } from './garbage-collection.ts';

const signal = new AbortController().signal;
const key = keyFromText('dr/shop');
const scenario = { namespace: 'dr', name: 'shop', uid: 'uid-1' };

/** @param answers the problem that each region reports, by name. Default: none */
function collecting(answers: Readonly<Record<string, string>> = {}, unavailable: readonly string[] = []) {
  const clock = manualClock();
  const visited: string[] = [];
  const warnings: unknown[] = [];
  const region: Clusters['region'] = (name) =>
    unavailable.includes(name)
      ? { kind: 'unavailable', reason: 'RegionNotFound', message: 'not declared' }
      : { kind: 'available', cluster: partialCluster(name, {}) };
  const ignore = () => undefined;
  const garbage = createGarbageCollection({
    queue: { add: ignore },
    engine: () =>
      partialEngine({
        collectGarbage: async (_, { name }) => {
          visited.push(name);
          return answers[name];
        },
      }),
    clusters: { region },
    clock,
    log: { debug: ignore, info: ignore, warn: (fields) => void warnings.push(fields), error: ignore },
  });
  const after = async (point: string): Promise<readonly string[]> => {
    garbage.start(key, { scenario, spec: shopSpec, point, listed: new Set([point]) });
    await garbage.reconcile(key, signal);
    return visited.splice(0);
  };
  return { after, warnings, clock };
}

it('cleans up both regions once for each new point, and periodically', async () => {
  const { after, clock, warnings } = collecting();
  expect(await after('a')).toEqual(['eu-west', 'eu-north']);
  expect(await after('a')).toEqual([]);
  expect(await after('b')).toEqual(['eu-west', 'eu-north']);
  await clock.advance(minutes(10));
  expect(await after('b')).toEqual(['eu-west', 'eu-north']);
  expect(warnings).toEqual([]);
});

it('retries after each capture while a region reports a problem', async () => {
  const { after, warnings } = collecting({ 'eu-north': 'no connection in time' });
  expect(await after('a')).toEqual(['eu-west', 'eu-north']);
  expect(await after('a')).toEqual(['eu-west', 'eu-north']);
  const problem = { scenario: 'dr/shop', cluster: 'eu-north', problem: 'no connection in time' };
  expect(warnings).toEqual([problem, problem]);
});

it('tries again after each capture while a region is not available', async () => {
  const { after } = collecting({}, ['eu-north']);
  expect(await after('a')).toEqual(['eu-west']);
  expect(await after('a')).toEqual(['eu-west']);
});
