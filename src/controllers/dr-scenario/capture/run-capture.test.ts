import { expect, it } from 'vitest';
import { aScenarioInputs, shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { servicesOf } from '../../../../test/support/services.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { directoryStore } from '../../../../test/support/store/directory-store.ts';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { externalDnsPublisher } from '../../../recovery/dns/external-dns.ts';
import { runCapture } from './run-capture.ts';

const { signal } = new AbortController();
const service = { namespace: 'shop', name: 'web' };

/** Publishes a DNS record whose source is a load balancer with the given ingress. */
async function announcing(ingress: object, recovery: object) {
  const records = [{ hostname: 'shop.example.com', source: { service }, recovery }];
  const spec = drScenarioSpec.parse({ ...shopSpec, dns: { records } });
  const objective = memoryCluster('objective', { '': ['Service'] });
  const region = memoryCluster('eu-west', { '': ['Service'] });
  region.put(anObject('Service', 'shop/web', { status: { loadBalancer: { ingress: [ingress] } } }));
  const deps = {
    objective: objective.cluster,
    clusters: {
      objective: objective.cluster,
      region: () => ({ kind: 'available' as const, cluster: region.cluster }),
    },
    ...servicesOf(() => {
      throw new Error('captures are not part of this test');
    }),
    announcer: externalDnsPublisher(objective.cluster),
    store: () => directoryStore('/unused'),
    outlines: new Map(),
    clock: manualClock(),
    log: silent,
  };
  const { announcements } = await runCapture(
    { inputs: aScenarioInputs(), spec, generation: 1 },
    deps,
    signal,
  );
  return { announcements, announced: objective.all({ group: '', kind: 'Service' }).length };
}

const balancer = { hostname: 'shop-1.eu-west-1.elb.amazonaws.com' };

it('publishes a load balancer hostname, and reports that a failover could not replace it with addresses', async () => {
  expect(await announcing(balancer, { addresses: ['198.51.100.1'] })).toEqual({
    announcements: [
      {
        hostname: 'shop.example.com',
        stuck: expect.stringContaining('from CNAME (shop-1.eu-west-1.elb.amazonaws.com) to A (198.51.100.1)'),
      },
    ],
    announced: 1,
  });
});

it('accepts a record that switches from one load balancer to another', async () => {
  const { announcements } = await announcing(balancer, { service });
  expect(announcements).toEqual([{ hostname: 'shop.example.com' }]);
});
