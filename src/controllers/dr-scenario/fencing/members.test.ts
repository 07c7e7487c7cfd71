import { assert, expect, test } from 'vitest';
import { aScenarioInputs } from '../../../../test/support/dr-scenario/inputs.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject, controlledBy } from '../../../../test/support/objects.ts';
import { SCENARIO_LABEL } from '../../../api/ownership.ts';
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { withAddedWorkloads } from './members.ts';
import { fencingRequestOf } from './request.ts';

const west = { region: 'eu-west', namespaces: ['shop'] };
const north = { region: 'eu-north', namespaces: ['shop'], members: ['Deployment/shop/web'] };
const attempt: Placement = {
  epoch: 1,
  state: 'Moving',
  startedAt: '2026-05-02T00:00:00Z',
  active: north,
  left: west,
};
const opened: Placement = { ...attempt, epoch: 2, state: 'Whole', active: west, left: north };

const labels = { app: 'shop' };

test.each([
  [
    'adds only the new workloads that nobody else owns',
    attempt,
    ['Deployment/shop/added', 'Deployment/shop/cache', 'Cache/shop/new'],
    {},
  ],
  [
    'adds those that match the selector',
    attempt,
    ['Deployment/shop/added'],
    { labelSelector: { matchLabels: labels } },
  ],
  ['adds none that are excluded', attempt, ['Deployment/shop/added'], { excludeKinds: ['Cache'] }],
  ['adds nothing to a region that the application had left before', opened, [], {}],
])('giving up a region %s', async (_, fence, added, selection) => {
  const region = memoryCluster('eu-north', {
    '': ['Pod'],
    apps: ['Deployment', 'StatefulSet', 'DaemonSet'],
    batch: ['CronJob', 'Job'],
    'a.dev': ['Cache'],
  });
  const created = (name: string, day: number, more = {}) =>
    anObject('Deployment', `shop/${name}`, {
      metadata: { creationTimestamp: `2026-05-0${day}T00:00:00Z`, ...more },
    });
  const cache = (name: string, day: number) => ({
    ...created(name, day, { uid: name }),
    apiVersion: 'a.dev/v1',
    kind: 'Cache',
  });
  region.put(
    created('added', 3, { labels }),
    created('earlier', 1),
    created('theirs', 3, { labels: { [SCENARIO_LABEL]: 'dr.other' } }),
    cache('old', 1),
    cache('new', 3),
    created('managed', 3, controlledBy(cache('old', 1))),
    created('cache', 3, controlledBy(cache('new', 3))),
  );
  const request = fencingRequestOf(aScenarioInputs(), [], true);
  assert(request);
  const place = { cluster: region.cluster, scenario: request.scenario };

  const { left } = await withAddedWorkloads(
    {
      ...request,
      spec: { ...request.spec, resources: { namespaces: ['shop'], ...selection } },
      targetPlacement: attempt,
    },
    opened,
    new Map([['eu-north', { place, fence, denied: undefined, lacks: [] }]]),
    new AbortController().signal,
  );

  expect(left?.members).toEqual([...north.members, ...added]);
});
