import { expect, test } from 'vitest';
import { partialCluster } from '../../test/support/region.ts';
import type { Fields } from '../api/fields.ts';
import type { KubeObject } from '../api/object.ts';
import { AUTOMATIC_LABEL } from '../domain/executions/admission/admit.ts';
import type { Cluster, InformerOptions } from '../system/kube/cluster.ts';
import { startTriggers } from './triggers.ts';

/** @returns a function that shows an object to the watches and returns the scenarios and executions it queues */
function watching() {
  const objects = new Map<string, KubeObject>();
  const watches = new Map<string, InformerOptions>();
  const informer: Cluster['informer'] = ({ kind }, options) => {
    watches.set(kind, options);
    return {
      get: ({ name }) => objects.get(name),
      list: () => [...objects.values()].filter((one) => one.kind === kind),
      synced: async () => undefined,
      staleness: () => undefined,
      position: () => undefined,
      lastError: () => undefined,
      isWatching: () => true,
    };
  };
  const woken = new Set<string>();
  const [heard, unheard] = [{ add: (key: string) => woken.add(key) }, { add: () => undefined }];
  const queues = {
    scenarios: heard,
    executions: heard,
    regions: unheard,
    points: unheard,
    drills: unheard,
    agents: unheard,
    leftovers: unheard,
    news: unheard,
  };
  startTriggers(partialCluster('objective', { informer }), queues, new AbortController().signal);
  return (kind: string, metadata: KubeObject['metadata'], rest: Fields) => {
    woken.clear();
    objects.set(metadata.name, { apiVersion: 'antipode.dev/v1alpha1', kind, metadata, ...rest });
    watches.get(kind)?.onChange?.({ group: 'antipode.dev', kind, name: metadata.name });
    return [...woken];
  };
}

test('a verdict wakes the most important scenarios first', () => {
  const show = watching();
  for (const [name, priority] of Object.entries({ blog: 0, pay: 100, shop: 10 }))
    show('DRScenario', { name }, { status: { acceptedSpec: { priority } } });

  expect(show('RegionHealth', { name: 'eu-west' }, { status: { verdict: 'Failed' } })).toEqual([
    'pay',
    'shop',
    'blog',
  ]);
});

test('spec changes and its end queue an execution, and all changes but its own creation of one queue the scenario', () => {
  const show = watching();
  const spec = { scenario: 'shop' };
  const automatic = (generation: number, phase?: string) =>
    show(
      'DRExecution',
      { name: 'auto', generation, labels: { [AUTOMATIC_LABEL]: 'true' } },
      { spec, status: { phase } },
    );

  expect(automatic(1)).toEqual(['auto']);
  expect(automatic(1, 'Pending')).toEqual(['shop']);
  expect(automatic(2, 'Pending')).toEqual(['auto', 'shop']);
  expect(automatic(2, 'Succeeded')).toEqual(['auto', 'shop']);
  expect(show('DRExecution', { name: 'by-hand' }, { spec })).toEqual(['by-hand', 'shop']);
});
