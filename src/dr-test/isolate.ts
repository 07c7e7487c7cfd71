/**
 * Creates and isolates the namespaces of a DR test in the recovery region. The test starts only after a probe has
 * verified the isolation. Progress is read from the cluster, so any process can resume the work.
 */

import { arrayAt, numberAt, textAt } from '../api/fields.ts';
import type { KubeObject } from '../api/object.ts';
import { type ProbePhase, type ProbeTarget, probeName, probePod } from '../domain/dr-test/isolation-probe.ts';
import { isolationPolicy } from '../domain/dr-test/network-policies.ts';
import type { NamespaceMetadata } from '../domain/dr-test/test-metadata.ts';
import type { Cluster } from '../kube/cluster.ts';
import { createIfAbsent } from '../kube/create-if-absent.ts';
import { KubeError } from '../kube/errors.ts';
import { getOne, listOf, NAMESPACE, typeOf } from '../replication/volumes/kinds.ts';
import { type DrTestOwner, drTestMetadata } from './ownership.ts';

export interface DrTestSandbox {
  readonly id: string;
  /** By namespace name. */
  readonly namespaces: ReadonlyMap<string, NamespaceMetadata>;
  readonly owner: DrTestOwner;
  /** The probe's image. Undefined if the isolation is not verified. */
  readonly probeImage: string | undefined;
}

export type Isolation =
  | { readonly kind: 'closed' }
  /** The message describes what is pending. */
  | { readonly kind: 'waiting'; readonly message: string }
  /** The message explains why the DR test must not start. */
  | { readonly kind: 'open'; readonly message: string };

/** @throws KubeError */
export async function isolate(
  sandbox: DrTestSandbox,
  target: Cluster,
  signal: AbortSignal,
): Promise<Isolation> {
  const [first = '', ...others] = sandbox.namespaces.keys();
  // Never create a namespace that could not be deleted. Deleting a nonexistent one only tests the permission.
  const type = await typeOf(target, NAMESPACE, signal);
  const isNew = type !== undefined && (await target.get(type, { name: first }, signal)) === undefined;
  if (isNew) await target.remove(type, { name: first }, signal);
  const rejection = await createNamespaces(sandbox, target, signal);
  if (rejection !== undefined) return { kind: 'open', message: rejection };
  const callers = await apiServers(target, signal);
  const applyPolicy = (name: string) =>
    createIfAbsent(isolationPolicy(name, sandbox.id, callers), target, signal);
  for (const name of others) await applyPolicy(name);
  if (sandbox.probeImage === undefined) {
    await applyPolicy(first);
    return { kind: 'closed' };
  }
  const open = await runProbe({ namespace: first, phase: 'open', image: sandbox.probeImage }, target, signal);
  if (open.kind === 'running') return { kind: 'waiting', message: open.message };
  if (open.kind === 'failed') return { kind: 'open', message: describeInconclusive(open.message, target) };
  await applyPolicy(first);
  const closed = await runProbe(
    { namespace: first, phase: 'closed', image: sandbox.probeImage },
    target,
    signal,
  );
  if (closed.kind === 'running') return { kind: 'waiting', message: closed.message };
  return closed.kind === 'succeeded'
    ? { kind: 'closed' }
    : { kind: 'open', message: describeLeak(closed.message, target) };
}

/** @returns why an admission policy rejected a namespace. @throws KubeError */
async function createNamespaces(
  { id, owner, namespaces }: DrTestSandbox,
  target: Cluster,
  signal: AbortSignal,
): Promise<string | undefined> {
  const marks = drTestMetadata(id, owner);
  try {
    for (const [name, { labels, annotations }] of namespaces) {
      const metadata = {
        name,
        labels: { ...labels, ...marks.labels },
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

const OVERRIDE_HINT = "set the DRScenario's spec.verification.withoutIsolation to run the DR test anyway";

const describeInconclusive = (output: string, { name }: Cluster): string =>
  `cannot verify the DR test's isolation: a Pod in ${name} has no connectivity even without a NetworkPolicy (${output}). Allow egress from new namespaces, or ${OVERRIDE_HINT}`;

const describeLeak = (output: string, { name }: Cluster): string =>
  `the DR test is not isolated: a Pod connected despite the NetworkPolicy (${output}), so the restored application could reach production. ${name} needs a network plugin that enforces NetworkPolicies; note that no policy blocks an API server on the Pod's own node. Alternatively, ${OVERRIDE_HINT}`;

interface Probe {
  readonly namespace: string;
  readonly phase: ProbePhase;
  readonly image: string;
}

interface ProbeResult {
  readonly kind: 'running' | 'succeeded' | 'failed';
  readonly message: string;
}

/** Creates the probe Pod if it does not exist, and returns its state. @throws KubeError */
async function runProbe(
  { namespace, phase, image }: Probe,
  target: Cluster,
  signal: AbortSignal,
): Promise<ProbeResult> {
  const name = probeName(phase);
  const pod = await getOne(target, { group: '', kind: 'Pod' }, { namespace, name }, signal);
  if (pod === undefined) {
    const newPod = probePod(namespace, phase, image, await dnsMetricsTarget(target, signal));
    await createIfAbsent(newPod, target, signal);
  }
  const state = textAt(pod, 'status', 'phase');
  const output = pod === undefined ? '' : podOutput(pod);
  const message = `verifying isolation with Pod ${namespace}/${name}${output === '' ? '' : `: ${output}`}`;
  if (state === 'Succeeded') return { kind: 'succeeded', message };
  return state === 'Failed' ? { kind: 'failed', message: output } : { kind: 'running', message };
}

/**
 * Returns the metrics endpoint of the cluster's DNS. It is backed by Pods, and the policy allows only their DNS ports.
 * @returns undefined if the cluster has no such endpoint
 * @throws KubeError
 */
async function dnsMetricsTarget(target: Cluster, signal: AbortSignal): Promise<ProbeTarget | undefined> {
  const dns = { namespace: 'kube-system', name: 'kube-dns' };
  const service = await getOne(target, { group: '', kind: 'Service' }, dns, signal);
  const metrics = arrayAt(service, 'spec', 'ports').find((port) => textAt(port, 'name') === 'metrics');
  const [host, port] = [textAt(service, 'spec', 'clusterIP'), numberAt(metrics, 'port')];
  return host === undefined || port === undefined ? undefined : { host, port };
}

/** Returns the Pod's termination message, or the reason why it has not started. */
function podOutput(pod: KubeObject): string {
  const [container] = arrayAt(pod, 'status', 'containerStatuses');
  const waiting = [
    textAt(container, 'state', 'waiting', 'reason'),
    textAt(container, 'state', 'waiting', 'message'),
  ];
  const ended = textAt(container, 'state', 'terminated', 'message') ?? textAt(pod, 'status', 'message');
  return (ended ?? waiting.filter((text) => text !== undefined).join(': ')).trim();
}

/** Returns the endpoint addresses of the `kubernetes` Service. @throws KubeError */
export async function apiServers(target: Cluster, signal: AbortSignal): Promise<readonly string[]> {
  const labelSelector = 'kubernetes.io/service-name=kubernetes';
  const kind = { group: 'discovery.k8s.io', kind: 'EndpointSlice' };
  const slices = await listOf(target, kind, { namespace: 'default', labelSelector }, signal);
  const endpoints = slices.flatMap((slice) => arrayAt(slice, 'endpoints'));
  const addresses = endpoints.flatMap((endpoint) => arrayAt(endpoint, 'addresses'));
  return addresses.filter((address) => typeof address === 'string');
}
