/** What starting a workload's Pods needs, and the operations that both halves of a start share. */
import { arrayAt, fieldsAt, numberAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { PLACEHOLDER_LABEL } from '../../api/ownership.ts';
import type { HookSpec } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import {
  between,
  type Clock,
  fromRfc3339,
  type Instant,
  type Millis,
  seconds,
  type Tick,
} from '../../domain/base/time.ts';
import type { Script, ScriptInput } from '../../domain/data/databases/profiles.ts';
import type { KnownDatabases, Member } from '../../domain/data/startup/members.ts';
import { hasTerminated } from '../../domain/objects/status.ts';
import { runOfProfile, type ScriptResult } from '../../replication/databases/run-script.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { listOf, removeOne, unlessForbidden } from '../../system/kube/requests.ts';
import { PODS } from '../../system/kube/resource-types.ts';

/** When each event of a step first occurred. Losing it only repeats idempotent commands and restarts the waits. */
export type StartMemory = Map<string, Tick>;

export interface StartContext extends KnownDatabases {
  readonly cluster: Cluster;
  readonly clock: Pick<Clock, 'tick'>;
  readonly memory: StartMemory;
  readonly executionUid: string;
  readonly stepTimeout: Millis;
  /** The AfterStart hooks, with the namespaces that `cluster` uses. */
  readonly hooks: readonly HookSpec[];
  /** Pods from before this time are production that the execution has not stopped, so only `health` runs in them. */
  readonly notBefore?: Instant | undefined;
  /** Adds a warning to the report. */
  readonly warn: (warning: string) => void;
  /** Called when a member discards writes to follow another. Without it, none is made to follow. */
  readonly onLostWrites?: ((warning: string) => void) | undefined;
  /** Called for a member that is still unhealthy, but no longer awaited. */
  readonly onGiveUp?: (problem: string) => void;
}

/** Returns the time since the first call for this event. */
export function timeSince(event: string, { memory, clock }: StartContext): Millis {
  const first = memory.getOrInsertComputed(event, () => clock.tick());
  return between(first, clock.tick());
}

export const isUntouched = ({ metadata }: KubeObject, { notBefore }: StartContext): boolean =>
  notBefore !== undefined && (fromRfc3339(metadata.creationTimestamp ?? '') ?? notBefore) < notBefore;

/** Two scripts must fit into one run of a step. */
const SCRIPT_TIMEOUT = seconds(30);

/** @param target the name of the Pod to run it in. @returns undefined if the profile has no such script */
export function runFor(
  { name, pod, container, profile, mounts, copy }: Member,
  {
    script,
    target = name,
    ...input
  }: { readonly script: Script; readonly target?: string } & Pick<ScriptInput, 'mode' | 'seed' | 'peers'>,
  { cluster }: StartContext,
  signal: AbortSignal,
): Promise<ScriptResult | undefined> {
  const where = { namespace: pod.metadata.namespace ?? '', name: target, container };
  const files = { mounts, paths: copy?.paths ?? mounts, hasNoShell: copy?.hasNoShell };
  const run = { ...input, ...files, profile, pod: name, target: where, timeout: SCRIPT_TIMEOUT };
  return runOfProfile(script, run, cluster, signal);
}

/** Identifies the current process of a container. Undefined unless it is running. */
export function runningInstance(pod: KubeObject, container: string): string | undefined {
  const status = [
    ...arrayAt(pod, 'status', 'containerStatuses'),
    ...arrayAt(pod, 'status', 'initContainerStatuses'),
  ].find((one) => textAt(one, 'name') === container);
  return fieldsAt(status, 'state', 'running') === undefined || pod.metadata.deletionTimestamp !== undefined
    ? undefined
    : `${pod.metadata.uid}/${container}/${numberAt(status, 'restartCount')}`;
}

/** Returns those of a workload's members that run, each with its live Pod. @throws KubeError */
export async function runningMembers(
  members: readonly Member[],
  { cluster }: StartContext,
  signal: AbortSignal,
): Promise<readonly Member[]> {
  const pods = await listOf(cluster, PODS, { namespace: members[0]?.pod.metadata.namespace ?? '' }, signal);
  return members.flatMap((member) => {
    const pod = pods.find(({ metadata }) => metadata.name === member.name);
    return pod && runningInstance(pod, member.container) !== undefined ? { ...member, pod } : [];
  });
}

/** @returns false if the region forbids it. @throws KubeError */
export function removeIfAllowed(pod: KubeObject, cluster: Cluster, signal: AbortSignal): Promise<boolean> {
  const isRemoved = removeOne(cluster, pod, signal).then(() => true);
  return unlessForbidden(isRemoved, false);
}

/** Where Pods may not be deleted, the kubelet ends it. @throws KubeError */
export async function endPlaceholder(pod: KubeObject, cluster: Cluster, signal: AbortSignal): Promise<void> {
  if (numberAt(pod, 'spec', 'activeDeadlineSeconds') === 1 && !hasTerminated(pod)) return;
  if (await removeIfAllowed(pod, cluster, signal)) return;
  const borrowed = Object.keys(pod.metadata.labels ?? {}).filter((label) => label !== PLACEHOLDER_LABEL);
  const labels = Object.fromEntries(borrowed.map((label) => [label, null]));
  const patch = { metadata: { labels }, spec: { activeDeadlineSeconds: 1 } };
  await cluster.mergePatch(PODS, pod.metadata, patch, signal);
}
