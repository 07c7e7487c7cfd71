/** Checks whether a namespace has an egress NetworkPolicy. The lab treats any such policy as deny-all. */
import { z } from 'zod';
import { type ApiClient, listSchema } from '../api-client.ts';

/** Setting this annotation to `ignored` on `kube-system` disables NetworkPolicy enforcement in the cluster. */
const POLICIES = 'lab.antipode.dev/policies';

const policySchema = z.object({ spec: z.object({ policyTypes: z.array(z.string()).default([]) }) });
const namespaceSchema = z.object({
  metadata: z.object({ annotations: z.record(z.string(), z.string()).default({}) }),
});

/** @throws Error if an API request fails */
export async function isEgressForbidden(api: ApiClient, namespace: string): Promise<boolean> {
  const [system, policies] = await Promise.all([
    api.ok('GET', '/api/v1/namespaces/kube-system'),
    api.ok('GET', `/apis/networking.k8s.io/v1/namespaces/${namespace}/networkpolicies`),
  ]);
  if (namespaceSchema.parse(JSON.parse(system)).metadata.annotations[POLICIES] === 'ignored') return false;
  return listSchema
    .parse(JSON.parse(policies))
    .items.some((item) => policySchema.parse(item).spec.policyTypes.includes('Egress'));
}
