/** Opens a DR test's namespaces to the destinations in `verification.allowEgress`, and to the API server. */
import type { Fields } from '../../api/fields.ts';
import type { EgressEntry } from '../../api/v1alpha1/dr-scenario-egress.ts';
import { API_SERVICE, type EgressFacts, egressRule } from '../../domain/executions/dr-test/allowed-egress.ts';
import {
  apiClientPolicy,
  egressPolicy,
  type PodGroup,
} from '../../domain/executions/dr-test/network-policies.ts';
import {
  denialOf,
  describeDenial,
  destinationOf,
  toReachFromTest,
} from '../../domain/records/access/grant.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { grantOf } from '../../system/kube/confined-cluster.ts';
import { createIfAbsent } from '../../system/kube/create-if-absent.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { SERVICES } from '../../system/kube/resource-types.ts';

interface Opening extends Omit<EgressFacts, 'service'> {
  readonly id: string;
  readonly namespaces: readonly string[];
  readonly entries: readonly EgressEntry[];
}

const FIELD = 'spec.verification.allowEgress';

/** Idempotent. @returns why the list cannot be applied. @throws KubeError */
export async function allowEgress(
  { id, namespaces, entries, ...facts }: Opening,
  target: Cluster,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (entries.length === 0) return undefined;
  // The rules may have changed since the spec was accepted.
  const denial = denialOf(grantOf(target), ...entries.map(destinationOf).map(toReachFromTest));
  if (denial !== undefined) return describeDenial(denial);
  const rules: Fields[] = [];
  for (const [index, entry] of entries.entries()) {
    const [namespace = '', name] = entry.service?.split('/') ?? [];
    const service = name === undefined ? undefined : await target.get(SERVICES, { namespace, name }, signal);
    const result = egressRule(entry, { ...facts, service });
    if (result.kind === 'invalid')
      return `${FIELD}[${index}]: in ${target.name}, ${destinationOf(entry)} ${result.problem}`;
    rules.push(result.rule);
  }
  try {
    for (const namespace of namespaces)
      await createIfAbsent(egressPolicy(namespace, id, rules), target, signal);
    return undefined;
  } catch (error) {
    if (!(error instanceof KubeError) || error.code !== 'Invalid') throw error;
    return `${error.message}: correct ${FIELD}`;
  }
}

/** Idempotent. Does nothing where the access rules keep tests from the API server. @throws KubeError */
export async function allowApiClients(
  clients: readonly PodGroup[],
  opening: Opening,
  target: Cluster,
  signal: AbortSignal,
): Promise<void> {
  if (clients.length === 0 || denialOf(grantOf(target), toReachFromTest(API_SERVICE)) !== undefined) return;
  const service = await target.get(SERVICES, { namespace: 'default', name: 'kubernetes' }, signal);
  const result = egressRule({ service: API_SERVICE, port: 443 }, { ...opening, service });
  // Many workloads never use their Role. The step of one that stays unready names allowEgress, which reports the cause.
  if (result.kind === 'invalid') return;
  for (const client of clients)
    await createIfAbsent(apiClientPolicy(client, opening.id, result.rule), target, signal);
}
