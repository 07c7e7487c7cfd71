import { expect, test } from 'vitest';
import { worldOf } from '../../../../test/support/dr-execution/world.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { minutes } from '../../../domain/base/time.ts';
import { API_CLIENT_HINT } from '../../../domain/executions/dr-test/api-clients.ts';
import { explainWait } from './unready-workload.ts';

test.each([
  ['confined', 'False', false],
  ['confined', 'True', true],
  ['wide', 'False', true],
] as const)(
  'a slow %s API client whose Initialized is %s gets the hint: %s',
  async (apiAccess, status, hasHint) => {
    const { cluster, put } = memoryCluster('north', { '': ['Pod', 'Event'] });
    const selector = { matchLabels: { app: 'queue' } };
    const statuses = status === 'True' ? 'containerStatuses' : 'initContainerStatuses';
    put(
      anObject('Pod', 'shop/queue-0', {
        metadata: { labels: selector.matchLabels },
        status: {
          conditions: [{ type: 'Initialized', status }],
          [statuses]: [{ name: 'a', state: { running: {} } }],
        },
      }),
    );
    const set = anObject('StatefulSet', 'shop/queue', { spec: { selector } });
    const facts = { age: minutes(60), world: worldOf([]), apiAccess };

    const details = await explainWait(set, cluster, facts, new AbortController().signal);

    expect(details.includes(API_CLIENT_HINT)).toBe(hasHint);
  },
);
