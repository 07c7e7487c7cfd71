/**
 * Assigns each LoadBalancer Service an address from its region's loopback range. Addresses are unique
 * across regions, so a test can identify the region from the address.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { z } from 'zod';
import { textAt } from '../../../src/api/fields.ts';
import type { ApiClient } from './api-client.ts';
import type { CloudLoop } from './cloud.ts';

const serviceSchema = z.object({
  metadata: z.object({ name: z.string(), namespace: z.string() }),
  status: z
    .object({
      loadBalancer: z
        .object({ ingress: z.array(z.object({ ip: z.string().optional() })).optional() })
        .optional(),
    })
    .optional(),
});

const HOSTS_PER_RANGE = 65_000;
/** This annotation on `kube-system` delays new addresses by that many seconds. */
const DELAY = 'lab.antipode.dev/load-balancer-delay';

/** @param range the first two bytes of the region's addresses, e.g. `127.1` */
export function loadBalancers(api: ApiClient, range: string): CloudLoop {
  return {
    path: '/api/v1/services?fieldSelector=spec.type%3DLoadBalancer',
    settle: async (items) => {
      const services = items.map((item) => serviceSchema.parse(item));
      const taken = new Set(services.flatMap(addresses));
      const waiting = services.filter((candidate) => addresses(candidate).length === 0);
      if (waiting.length === 0) return;
      const system: unknown = JSON.parse(await api.ok('GET', '/api/v1/namespaces/kube-system'));
      await pause(Number(textAt(system, 'metadata', 'annotations', DELAY) ?? 0) * 1000);
      for (const service of waiting) {
        const ip = firstFree(range, taken);
        taken.add(ip);
        const { namespace, name } = service.metadata;
        // 404: deleted in the meantime.
        await api.ok(
          'PATCH',
          `/api/v1/namespaces/${namespace}/services/${name}/status`,
          { status: { loadBalancer: { ingress: [{ ip }] } } },
          [404],
        );
      }
    },
  };
}

/** Returns the lowest unused address in the range, starting at `.0.1`. */
export function firstFree(range: string, taken: ReadonlySet<string>): string {
  for (let host = 1; host < HOSTS_PER_RANGE; host += 1) {
    const ip = `${range}.${Math.floor(host / 256)}.${host % 256}`;
    if (!taken.has(ip)) return ip;
  }
  throw new Error(`no address left in ${range}.0.0/16`);
}

function addresses(service: z.infer<typeof serviceSchema>): string[] {
  return (service.status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => (ip === undefined ? [] : [ip]));
}
