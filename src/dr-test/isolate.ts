/**
 * Makes the namespaces of a drill in the recovery region, and closes them: the drill begins
 * only once it is seen that nothing gets out. Nothing is remembered here: how far it is, the
 * cluster tells, so that whoever is asked next goes on.
 */
import { arrayAt, numberAt, textAt } from '../api/fields.ts';
import type { KubeObject } from '../api/object.ts';
import { drillPolicy } from '../domain/dr-test/policies.ts';
import { type ProbePhase, type ProbeTarget, probeName, probePod } from '../domain/dr-test/probe.ts';
import type { Cluster } from '../kube/cluster.ts';
import { createUnlessThere } from '../kube/create-unless-there.ts';
import { getOne, listOf, NAMESPACE, typeOf } from '../replication/volumes/kinds.ts';
import { type Maker, marksOf } from './marks.ts';

export interface Room {
  readonly id: string;
  /** Names of its namespaces, with the labels that they need. */
  readonly namespaces: ReadonlyMap<string, Readonly<Record<string, string>>>;
  readonly maker: Maker;
  /** Of the probe; undefined when nobody has to see that the namespaces are closed. */
  readonly probeImage: string | undefined;
}

export type Isolation =
  | { readonly kind: 'closed' }
  /** For people, what is waited for. */
  | { readonly kind: 'waiting'; readonly message: string }
  /** For people, why the drill must not begin. */
  | { readonly kind: 'open'; readonly message: string };

/** @throws KubeError */
export async function isolate(room: Room, target: Cluster, signal: AbortSignal): Promise<Isolation> {
  const [first = '', ...others] = room.namespaces.keys();
  // What could not be removed again must not be made: of what is not there, this asks only for the right.
  const type = await typeOf(target, NAMESPACE, signal);
  const isNew = type !== undefined && (await target.get(type, { name: first }, signal)) === undefined;
  if (isNew) await target.remove(type, { name: first }, signal);
  for (const [name, labels] of room.namespaces) {
    const marks = marksOf(room.id, room.maker);
    const metadata = { name, ...marks, labels: { ...labels, ...marks.labels } };
    await createUnlessThere({ apiVersion: 'v1', kind: 'Namespace', metadata }, target, signal);
  }
  const callers = await apiServers(target, signal);
  const close = (name: string) => createUnlessThere(drillPolicy(name, room.id, callers), target, signal);
  for (const name of others) await close(name);
  if (room.probeImage === undefined) {
    await close(first);
    return { kind: 'closed' };
  }
  const open = await probed({ namespace: first, phase: 'open', image: room.probeImage }, target, signal);
  if (open.kind === 'running') return { kind: 'waiting', message: open.message };
  if (open.kind === 'failed') return { kind: 'open', message: nothingProven(open.message, target) };
  await close(first);
  const closed = await probed({ namespace: first, phase: 'closed', image: room.probeImage }, target, signal);
  if (closed.kind === 'running') return { kind: 'waiting', message: closed.message };
  return closed.kind === 'succeeded'
    ? { kind: 'closed' }
    : { kind: 'open', message: getsOut(closed.message, target) };
}

const ALL_THE_SAME = 'set spec.verification.withoutIsolation of the DRScenario to test all the same';

const nothingProven = (said: string, { name }: Cluster): string =>
  `whether the test is isolated cannot be seen, as a Pod in ${name} reaches nothing even without a policy (${said}): allow that for new namespaces, or ${ALL_THE_SAME}`;

const getsOut = (said: string, { name }: Cluster): string =>
  `a Pod of the test gets out, although a NetworkPolicy forbids it (${said}), so a restored application could reach what is at work: ${name} needs a network that enforces policies; where its API server was asked, on the node of that Pod, no policy holds for that. Or ${ALL_THE_SAME}`;

interface Probe {
  readonly namespace: string;
  readonly phase: ProbePhase;
  readonly image: string;
}

interface Probed {
  readonly kind: 'running' | 'succeeded' | 'failed';
  readonly message: string;
}

/** Starts it, unless it is there. @throws KubeError */
async function probed(
  { namespace, phase, image }: Probe,
  target: Cluster,
  signal: AbortSignal,
): Promise<Probed> {
  const name = probeName(phase);
  const pod = await getOne(target, { group: '', kind: 'Pod' }, { namespace, name }, signal);
  if (pod === undefined) {
    const made = probePod(namespace, phase, image, await otherThanDns(target, signal));
    await createUnlessThere(made, target, signal);
  }
  const state = textAt(pod, 'status', 'phase');
  const said = pod === undefined ? '' : saidBy(pod);
  const message = `looking whether the test is isolated, with Pod ${namespace}/${name}${said === '' ? '' : `: ${said}`}`;
  if (state === 'Succeeded') return { kind: 'succeeded', message };
  return state === 'Failed' ? { kind: 'failed', message: said } : { kind: 'running', message };
}

/**
 * Where the cluster's DNS tells its metrics: Pods run there, and a test may ask them for names alone.
 * @returns undefined where that cannot be asked for
 * @throws KubeError
 */
async function otherThanDns(target: Cluster, signal: AbortSignal): Promise<ProbeTarget | undefined> {
  const dns = { namespace: 'kube-system', name: 'kube-dns' };
  const service = await getOne(target, { group: '', kind: 'Service' }, dns, signal);
  const metrics = arrayAt(service, 'spec', 'ports').find((port) => textAt(port, 'name') === 'metrics');
  const [host, port] = [textAt(service, 'spec', 'clusterIP'), numberAt(metrics, 'port')];
  return host === undefined || port === undefined ? undefined : { host, port };
}

/** Why it does not start, or what it has written at its end. */
function saidBy(pod: KubeObject): string {
  const [container] = arrayAt(pod, 'status', 'containerStatuses');
  const waiting = [
    textAt(container, 'state', 'waiting', 'reason'),
    textAt(container, 'state', 'waiting', 'message'),
  ];
  const ended = textAt(container, 'state', 'terminated', 'message') ?? textAt(pod, 'status', 'message');
  return (ended ?? waiting.filter((text) => text !== undefined).join(': ')).trim();
}

/** As the cluster's own Service leads to them. @throws KubeError */
async function apiServers(target: Cluster, signal: AbortSignal): Promise<readonly string[]> {
  const labelSelector = 'kubernetes.io/service-name=kubernetes';
  const kind = { group: 'discovery.k8s.io', kind: 'EndpointSlice' };
  const slices = await listOf(target, kind, { namespace: 'default', labelSelector }, signal);
  const endpoints = slices.flatMap((slice) => arrayAt(slice, 'endpoints'));
  const addresses = endpoints.flatMap((endpoint) => arrayAt(endpoint, 'addresses'));
  return addresses.filter((address) => typeof address === 'string');
}
