/** Starts a DR test's helper and probes, and reads from them whether the test is isolated and can resolve names. */

import { arrayAt, numberAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import {
  type HostAddresses,
  hostAddressesIn,
  pinnedHosts,
} from '../../domain/executions/dr-test/allowed-egress.ts';
import {
  HELPER_LABELS,
  helperConfigMap,
  helperDeployment,
  helperNamespace,
  helperService,
  type ToolSettings,
} from '../../domain/executions/dr-test/isolation-helper.ts';
import {
  dnsServersIn,
  hostsJob,
  type IsolationProbe,
  PROBE_LABEL,
  type Probe,
  probeJob,
  probeName,
} from '../../domain/executions/dr-test/isolation-probe.ts';
import { dnsPolicy } from '../../domain/executions/dr-test/network-policies.ts';
import { type DnsAliases, EXIT_CODES } from '../../domain/executions/dr-test/program-contract.ts';
import { selectorText } from '../../domain/objects/labels.ts';
import { HELPER_NAME } from '../../domain/objects/own-names.ts';
import { conditionOf } from '../../domain/objects/status.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { createIfAbsent, getOne, listOf, typeOf } from '../../system/kube/requests.ts';
import { DEPLOYMENTS, PODS, SERVICES } from '../../system/kube/resource-types.ts';
import { tolerationsIn } from '../../system/kube/tolerations.ts';

export interface ProbeSettings extends Pick<ToolSettings, 'image' | 'tolerations'> {
  /** The Secret with which the image is pulled. It is copied to each test namespace. */
  readonly pullSecret: KubeObject | undefined;
  /** If true, the helper runs, but the isolation is not verified. */
  readonly withoutIsolation?: boolean;
}

export type Isolation =
  | { readonly kind: 'closed' }
  /** The message describes what is pending. */
  | { readonly kind: 'waiting'; readonly message: string }
  /** The message explains why the DR test must not start. */
  | { readonly kind: 'open'; readonly message: string };

type NotReady = Exclude<Isolation, { kind: 'closed' }>;

interface Verification {
  readonly id: string;
  /** They exist, have their NetworkPolicy, and include the helper's. */
  readonly namespaces: readonly string[];
  readonly probe: ProbeSettings;
  readonly aliases: DnsAliases;
  /** The outside hosts to resolve. */
  readonly hosts: readonly string[];
  /** The namespace of the Job that resolves them. Default: the helper's. */
  readonly resolveIn?: string;
}

const OPENSHIFT_CONSTRAINTS = { group: 'security.openshift.io', kind: 'SecurityContextConstraints' };
const OVERRIDE_HINT = "set the DRScenario's spec.verification.withoutIsolation to run the DR test anyway";

/** @throws KubeError */
export async function verifyIsolation(
  { id, namespaces, aliases, hosts, resolveIn, probe: wanted }: Verification,
  target: Cluster,
  signal: AbortSignal,
): Promise<NotReady | { readonly kind: 'closed'; readonly hosts: HostAddresses }> {
  const { pullSecret, withoutIsolation, ...probe } = wanted;
  const createInEach = async (build: (namespace: string) => KubeObject) => {
    for (const namespace of namespaces) await createIfAbsent(build(namespace), target, signal);
  };
  if (pullSecret !== undefined)
    await createInEach((namespace) => ({ ...pullSecret, metadata: { namespace, name: HELPER_NAME } }));
  const namespace = helperNamespace(id);
  const assignsUsers = (await typeOf(target, OPENSHIFT_CONSTRAINTS, signal)) !== undefined;
  const deployment = await getOne(target, DEPLOYMENTS, { namespace, name: HELPER_NAME }, signal);
  const tolerations =
    deployment === undefined
      ? await tolerationsIn(target, signal, probe.tolerations)
      : arrayAt(deployment, 'spec', 'template', 'spec', 'tolerations');
  const settings = { ...probe, tolerations, assignsUsers, hasPullSecret: pullSecret !== undefined };
  const helper = await startHelper({ namespace, deployment }, settings, aliases, target, signal);
  if (typeof helper !== 'string') return helper;
  const run = (name: IsolationProbe) =>
    runProbe(probeJob(namespace, name, helper, settings), name, target, signal);
  const obstacleIn = ({ probe: name, exitCode, output }: ProbeResult): NotReady | undefined => {
    if (exitCode === undefined) return pending(`Job ${namespace}/${probeName(name)}`, output);
    return exitCode === 0 ? undefined : { kind: 'open', message: describeFailure(exitCode, output, target) };
  };
  if (withoutIsolation !== true) {
    const first = await run('isolation');
    const servers = first.exitCode === EXIT_CODES.noDns ? dnsServersIn(first.output) : [];
    if (servers.length > 0) await createInEach((name) => dnsPolicy(name, id, servers));
    const obstacle = obstacleIn(servers.length > 0 ? await run('dns') : first);
    if (obstacle !== undefined) return obstacle;
  }
  const lookup =
    hosts.length === 0
      ? undefined
      : await runProbe(hostsJob(resolveIn ?? namespace, hosts, settings), 'hosts', target, signal);
  const obstacle = lookup && obstacleIn(lookup);
  if (obstacle !== undefined) return obstacle;
  const addresses = hostAddressesIn(lookup?.output ?? '', hosts);
  await createInEach((name) => helperConfigMap(name, helper, pinnedHosts(addresses)));
  return { kind: 'closed', hosts: addresses };
}

const pending = (what: string, output: string): NotReady => ({
  kind: 'waiting',
  message: `verifying isolation with ${what}${output === '' ? '' : `: ${output}`}`,
});

/** @returns the helper's address once it is ready. @throws KubeError */
async function startHelper(
  { namespace, deployment }: { readonly namespace: string; readonly deployment: KubeObject | undefined },
  settings: ToolSettings,
  aliases: DnsAliases,
  target: Cluster,
  signal: AbortSignal,
): Promise<string | NotReady> {
  const service = await getOne(target, SERVICES, { namespace, name: HELPER_NAME }, signal);
  if (service === undefined) await createIfAbsent(helperService(namespace), target, signal);
  if (deployment === undefined)
    await createIfAbsent(helperDeployment(namespace, settings, aliases), target, signal);
  const address = textAt(service, 'spec', 'clusterIP');
  if (address !== undefined && (numberAt(deployment, 'status', 'readyReplicas') ?? 0) > 0) return address;
  const [pod] = await listHelperPods(namespace, target, signal);
  const rejection = deployment && conditionOf(deployment, 'ReplicaFailure')?.message;
  return pending(`Deployment ${namespace}/${HELPER_NAME}`, rejection ?? podOutput(pod));
}

/** @throws KubeError */
export function listHelperPods(
  namespace: string,
  target: Cluster,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  return listOf(target, PODS, { namespace, labelSelector: selectorText(HELPER_LABELS) }, signal);
}

interface ProbeResult {
  readonly probe: Probe;
  /** Undefined until the probe has ended. */
  readonly exitCode: number | undefined;
  readonly output: string;
}

/** Creates the probe's Job if it has no Pod yet. @throws KubeError */
async function runProbe(
  job: KubeObject,
  probe: Probe,
  target: Cluster,
  signal: AbortSignal,
): Promise<ProbeResult> {
  const { namespace = '' } = job.metadata;
  const [pod] = await listOf(target, PODS, { namespace, labelSelector: `${PROBE_LABEL}=${probe}` }, signal);
  if (pod === undefined) await createIfAbsent(job, target, signal);
  const [container] = arrayAt(pod, 'status', 'containerStatuses');
  // An evicted Pod fails without an exit code.
  const evicted = textAt(pod, 'status', 'phase') === 'Failed' ? 1 : undefined;
  return {
    probe,
    exitCode: numberAt(container, 'state', 'terminated', 'exitCode') ?? evicted,
    output: podOutput(pod),
  };
}

function describeFailure(exitCode: number, output: string, { name }: Cluster): string {
  switch (exitCode) {
    case EXIT_CODES.leak:
      return `the DR test is not isolated: ${output}, so the restored application could reach production. ${name} needs a network plugin that enforces NetworkPolicies. Alternatively, ${OVERRIDE_HINT}`;
    case EXIT_CODES.cutOff:
      return `cannot verify the DR test's isolation: ${output}. Check whether a cluster-wide policy in ${name} blocks traffic between the Pods of new namespaces, or ${OVERRIDE_HINT}`;
    case EXIT_CODES.noDns:
      return `the DR test's Pods cannot resolve names: ${output}. Check the cluster DNS in ${name}, and whether a cluster-wide policy blocks it`;
    default:
      return `cannot verify the DR test's isolation: the probe failed in ${name} (${output}). Run the test again, or ${OVERRIDE_HINT}`;
  }
}

/** Returns the Pod's termination message, or the reason why it has not started. */
function podOutput(pod: KubeObject | undefined): string {
  const [container] = arrayAt(pod, 'status', 'containerStatuses');
  const scheduled = pod && conditionOf(pod, 'PodScheduled');
  const waiting = [
    scheduled?.status === 'False' ? scheduled.message : undefined,
    textAt(container, 'state', 'waiting', 'reason'),
    textAt(container, 'state', 'waiting', 'message'),
  ];
  const ended = textAt(container, 'state', 'terminated', 'message') ?? textAt(pod, 'status', 'message');
  return (ended ?? waiting.filter((text) => text !== undefined).join(': ')).trim();
}
