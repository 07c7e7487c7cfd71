import { expect, it } from 'vitest';
import { aScenarioInputs, shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { aScenario } from '../../../../test/support/overview/fixtures.ts';
import { createDeletionChecks } from './deletion-check.ts';

const key = { namespace: 'dr', name: 'shop' };
const terminating = { metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } };

it.each([
  ['exists', undefined, 'first', [anObject('Namespace', 'shop')]],
  ['is terminating', 'NamespaceDeleted', 'first', [anObject('Namespace', 'shop', terminating)]],
  ['is gone', 'NamespaceDeleted', 'first', []],
  ['is missing from a rebuilt cluster', undefined, 'second', []],
])('a namespace that %s gives the state %s', async (_, expected, uid, namespaces) => {
  const source = memoryCluster(shopSpec.source.region, { '': ['Namespace'] });
  source.put(anObject('Namespace', 'kube-system', { metadata: { uid } }), ...namespaces);
  const { recoveryPoint } = aScenario().status;
  const inputs = aScenarioInputs({
    status: {
      acceptedSpec: shopSpec,
      activeRegion: shopSpec.source.region,
      recoveryPoint: recoveryPoint && { ...recoveryPoint, sourceCluster: 'first' },
    },
  });
  const queue = { add: () => undefined };
  const checks = createDeletionChecks({
    queue,
    callers: queue,
    clock: manualClock(),
    clusters: { region: () => ({ kind: 'available', cluster: source.cluster }) },
  });
  checks.check(key, inputs);

  await checks.reconcile(key, new AbortController().signal);

  expect(checks.check(key, inputs)?.state).toBe(expected);
});
