/** Derives from a region which of a scenario's controllers its fence spares: those that something unfenced there uses. */

import { textAt } from '../api/fields.ts';
import { type KubeObject, objectKey } from '../api/object.ts';
import type { DRScenarioSpec } from '../api/v1alpha1/dr-scenario.ts';
import { FENCE_EXEMPT_LABEL } from '../api/v1alpha1/dr-scenario-replicators.ts';
import type { Side } from '../api/v1alpha1/placement.ts';
import { type Clock, minutes, seconds } from '../domain/base/time.ts';
import { addOnStatus, ownControllers } from '../domain/data/platform/add-ons.ts';
import { type Platform, platformOf } from '../domain/data/platform/controllers.ts';
import { DR_TEST_LABEL } from '../domain/executions/dr-test/network-policies.ts';
import { belongsTo, type FencedSide } from '../domain/executions/fencing/pod-membership.ts';
import { kindName } from '../domain/objects/kinds.ts';
import { podTemplatesOf } from '../domain/objects/pod-template.ts';
import { ROUTE_KINDS } from '../domain/objects/routed-hostnames.ts';
import { webhookConfigurations } from '../recovery/fencing/fail-open-webhooks.ts';
import { type FenceTarget, readSpared } from '../recovery/fencing/fence.ts';
import { fencedMatcher } from '../recovery/fencing/fence-index.ts';
import { isParked, nudgeControllers, unpark } from '../recovery/fencing/stop-pods.ts';
import type { Cluster } from '../system/kube/cluster.ts';
import { sharedClient } from '../system/kube/confined-cluster.ts';
import { KubeError } from '../system/kube/errors.ts';
import { listIn, unlessForbidden } from '../system/kube/requests.ts';
import { NAMESPACES } from '../system/kube/resource-types.ts';
import { type SharedRead, sharedRead } from '../system/kube/shared-read.ts';
import type { Deps } from './deps.ts';
import { identityOnly, listEverywhere, readPlatform } from './dr-scenario/feasibility/platform-survey.ts';

interface Sparing {
  readonly place: FenceTarget;
  readonly spec: { readonly dependencies: Pick<DRScenarioSpec['dependencies'], 'infer'> };
  readonly deps: Deps<'clock' | 'platforms'>;
}

/** Controllers are installed far less often than their users come and go, which are read each time. */
const MAX_PLATFORM_AGE = minutes(1);
const PLATFORM_TIMEOUT = seconds(60);
/** With the workloads and Services, these tell an application from a controller. */
const OWN_KINDS = [...ROUTE_KINDS, 'PersistentVolumeClaim', 'CronJob.batch'];

/** All scenarios are fenced at once when a region returns, so they share one read. */
export const platformReads = (clock: Clock): SharedRead<Platform> =>
  sharedRead(clock, PLATFORM_TIMEOUT, (cluster, signal) =>
    unlessForbidden(readPlatform(cluster, { clock, signal }), platformOf([])),
  );

/** @returns the side with a list, even an empty one, if it has controllers. @throws KubeError, DeadlineExceededError */
export async function withSpared(
  side: Side,
  { place, spec, deps }: Sparing,
  signal: AbortSignal,
): Promise<FencedSide> {
  if (!spec.dependencies.infer) return side;
  const [cluster, isMember] = [sharedClient(place.cluster), belongsTo(side)];
  const source = await deps.platforms(cluster, MAX_PLATFORM_AGE, signal);
  const candidates = source.controllers.map(({ workload }) => workload).filter(isMember);
  if (candidates.length === 0) return side;
  try {
    const kinds = await cluster.discover(signal);
    const beside = kinds.filter(({ group, kind }) => OWN_KINDS.includes(kindName(group, kind)));
    const lists = await Promise.all(beside.map((type) => listIn(cluster, type, side, signal)));
    const own = [...source.objects.values(), ...lists.flat()].filter((one) =>
      podTemplatesOf(one).length > 0 || one.kind === 'PersistentVolumeClaim'
        ? isMember(one)
        : side.namespaces.includes(one.metadata.namespace ?? ''),
    );
    const facts = { own, source, kinds, adoptsWorkloads: false };
    const served = [...ownControllers(facts).values()].flat().map(({ group, kind }) => kindName(group, kind));
    const [objects, isFenced] = await Promise.all([
      listEverywhere(cluster, served, signal, asUser),
      idleMatcher(cluster, signal),
    ]);
    return { ...side, spared: addOnStatus({ ...facts, isFenced }, objects, undefined).shared ?? [] };
  } catch (error) {
    if (!(error instanceof KubeError) || error.status === undefined) throw error;
    // A kind cannot be listed while its conversion webhook is down. The status names whatever is spared in doubt.
    const all = candidates.map(({ kind, metadata }) => `${kind}/${metadata.namespace}/${metadata.name}`);
    return { ...side, spared: (await readSpared(place, signal)) ?? all };
  }
}

/** A database whose replica runs behind the fence still needs its operator. */
function asUser(object: KubeObject): KubeObject {
  const user = identityOnly(object);
  return textAt(object, 'spec', 'inheritedMetadata', 'labels', FENCE_EXEMPT_LABEL) === 'true'
    ? { ...user, metadata: { ...user.metadata, labels: { [FENCE_EXEMPT_LABEL]: 'true' } } }
    : user;
}

/** A DR test must not start a controller that would also act on the fenced application's objects. */
async function idleMatcher(cluster: Cluster, signal: AbortSignal): Promise<(object: KubeObject) => boolean> {
  const isFenced = await fencedMatcher(cluster, signal);
  const { items: tests } = await cluster.list(NAMESPACES, { labelSelector: DR_TEST_LABEL }, signal);
  return (object) =>
    isFenced(object) || tests.some(({ metadata }) => metadata.name === object.metadata.namespace);
}

/** Restarts the spared controllers that the fence had stopped before their user arrived. @throws KubeError */
export async function wakeSpared(
  { spared = [], ...side }: FencedSide,
  { place: { cluster }, deps: { clock, platforms } }: Sparing,
  signal: AbortSignal,
): Promise<void> {
  if (spared.length === 0) return;
  const active = { ...side, members: [...spared] };
  await nudgeControllers(cluster, { active, epoch: clock.now() }, signal);
  const served = (await platforms(cluster, MAX_PLATFORM_AGE, signal)).controllers
    .filter(({ workload }) => belongsTo(active)(workload))
    .flatMap(({ extensions }) => extensions.map((one) => objectKey(one)));
  for (const configuration of await webhookConfigurations(cluster, side, signal))
    if (isParked(configuration) && served.includes(objectKey(configuration)))
      await unpark(cluster, configuration, signal);
}
