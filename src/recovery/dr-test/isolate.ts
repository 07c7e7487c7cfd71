/**
 * Creates and isolates the namespaces of a DR test in the recovery region. The test starts only after a probe has
 * verified the isolation. Progress is read from the cluster, so any process can resume the work.
 */

import type { Fields } from '../../api/fields.ts';
import type { EgressEntry } from '../../api/v1alpha1/dr-scenario-verification.ts';
import { type EgressFacts, egressRule, hostsOf } from '../../domain/executions/dr-test/allowed-egress.ts';
import { dnsAliases, helperNamespace } from '../../domain/executions/dr-test/isolation-helper.ts';
import type { JointNetwork } from '../../domain/executions/dr-test/joint-network.ts';
import {
  apiClientPolicy,
  egressPolicy,
  isolationPolicy,
  type PodGroup,
} from '../../domain/executions/dr-test/network-policies.ts';
import type { NamespaceMetadata } from '../../domain/executions/dr-test/test-metadata.ts';
import {
  denialOf,
  describeDenial,
  destinationOf,
  toReachFromTest,
} from '../../domain/records/access/grant.ts';
import { API_SERVICE } from '../../domain/records/scenario/test-namespace.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { grantOf } from '../../system/kube/confined-cluster.ts';
import { apiServers } from '../../system/kube/endpoint-slices.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { createIfAbsent } from '../../system/kube/requests.ts';
import { NAMESPACES, SERVICES } from '../../system/kube/resource-types.ts';
import { type DrTestOwner, drTestMetadata } from './ownership.ts';
import { type Isolation, type ProbeSettings, verifyIsolation } from './verify-isolation.ts';

export interface DrTestSandbox {
  readonly id: string;
  /** By namespace name. */
  readonly namespaces: ReadonlyMap<string, NamespaceMetadata>;
  readonly owner: DrTestOwner;
  /** Set if other applications share its helper. `aliases` has the namespaces of all of them. */
  readonly joint?: (JointNetwork & { readonly aliases: ReadonlyMap<string, string> }) | undefined;
  /** Maps the names that the application may use for its namespaces to those of the test. */
  readonly aliases: ReadonlyMap<string, string>;
  readonly egress: readonly EgressEntry[];
  /** The Pods that may reach the API server. Default: none. */
  readonly apiClients?: readonly PodGroup[];
  /** Undefined if the test has no helper. */
  readonly probe: ProbeSettings | undefined;
}

/** @throws KubeError */
export async function isolate(
  sandbox: DrTestSandbox,
  target: Cluster,
  signal: AbortSignal,
): Promise<Isolation> {
  const { id, probe, egress, joint } = sandbox;
  const [[first, metadata] = ['', {}]] = sandbox.namespaces;
  // Never create a namespace that could not be deleted. Deleting a nonexistent one only tests the permission.
  if ((await target.get(NAMESPACES, { name: first }, signal)) === undefined)
    await target.remove(NAMESPACES, { name: first }, signal);
  const namespaces = new Map(sandbox.namespaces);
  // The helper's namespace needs the same labels to pass the cluster's admission policies.
  if (probe !== undefined) namespaces.set(helperNamespace(id), metadata);
  const rejection = await createNamespaces({ ...sandbox, namespaces }, target, signal);
  if (rejection !== undefined) return { kind: 'open', message: rejection };
  const callers = await apiServers(target, signal);
  for (const name of namespaces.keys()) {
    const member = joint?.namespaces.get(name);
    const boundary = isolationPolicy(name, id, callers, member && [...sandbox.namespaces.keys()]);
    for (const policy of [boundary, ...(member?.policies ?? [])])
      await createIfAbsent(policy, target, signal);
  }
  const aliases = dnsAliases(helperNamespace(id), new Map([...sandbox.aliases, ...(joint?.aliases ?? [])]));
  const verification = {
    id,
    namespaces: [...namespaces.keys()],
    aliases,
    hosts: hostsOf(egress),
    ...(joint && { resolveIn: first }),
  };
  const verified = probe && (await verifyIsolation({ ...verification, probe }, target, signal));
  if (verified !== undefined && verified.kind !== 'closed') return verified;
  const opening = {
    id,
    namespaces: [...sandbox.namespaces.keys()],
    entries: egress,
    hosts: verified?.hosts ?? new Map(),
    apiServers: callers,
    ownNamespaces: [...sandbox.aliases.keys()],
  };
  await allowApiClients(sandbox.apiClients ?? [], opening, target, signal);
  const problem = await allowEgress(opening, target, signal);
  return problem === undefined ? { kind: 'closed' } : { kind: 'open', message: problem };
}

/** @returns why an admission policy rejected a namespace. @throws KubeError */
async function createNamespaces(
  { id, owner, namespaces, joint }: DrTestSandbox,
  target: Cluster,
  signal: AbortSignal,
): Promise<string | undefined> {
  const marks = drTestMetadata(id, owner);
  try {
    for (const [name, { labels, annotations }] of namespaces) {
      const metadata = {
        name,
        labels: { ...labels, ...joint?.namespaces.get(name)?.labels, ...marks.labels },
        annotations: { ...annotations, ...marks.annotations },
      };
      await createIfAbsent({ apiVersion: 'v1', kind: 'Namespace', metadata }, target, signal);
    }
    return undefined;
  } catch (error) {
    if (!(error instanceof KubeError && (error.code === 'Invalid' || error.denial === 'admission')))
      throw error;
    return `${error.message}. If namespaces need certain labels or annotations, list their keys in the DRScenario's spec.verification.copyFromNamespace`;
  }
}

// Opens a DR test's namespaces to the destinations in `verification.allowEgress`, and to the API server.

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
async function allowApiClients(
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
