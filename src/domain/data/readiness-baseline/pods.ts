/**
 * Derives a point's record of the Pods that run in the source. Placement, capacity, admission and the comparison after a
 * recovery read it, because a template shows neither what admission adds nor what an operator creates. Pure.
 */

import { isDeepStrictEqual } from 'node:util';
import { arrayAt, at, type Fields, fieldsAt, isFields, omit, pick, textAt } from '../../../api/fields.ts';
import {
  groupOf,
  isPresent,
  type KubeObject,
  mainOwnerOf,
  objectKey,
  ownerKeys,
} from '../../../api/object.ts';
import { sumOf } from '../../base/quantity.ts';
import { compareText } from '../../base/sorting.ts';
import { elapsed, fromRfc3339, type Instant, minutes, toRfc3339 } from '../../base/time.ts';
import { reachable } from '../../graph/ordering/topology.ts';
import { isCustom, isCustomResource, kindOf } from '../../objects/kinds.ts';
import { commonLabels, LAST_APPLIED } from '../../objects/labels.ts';
import { claimNamesOf } from '../../objects/pod-template.ts';
import { type PodGroup, readyIn, wantedPodsOf } from '../../objects/point-format/pod-record.ts';
import { conditionOf, hasTerminated } from '../../objects/status.ts';
import { BASELINE_WINDOW, type BaselineCheck } from './baseline.ts';

/** Returns an object and then its owners, from the nearest to the outermost. */
export function withOwners(object: KubeObject, find: (key: string) => KubeObject | undefined): KubeObject[] {
  const ownerOf = (link: KubeObject) => {
    const owner = mainOwnerOf(link);
    return (
      owner &&
      ownerKeys(link, owner)
        .flatMap((key) => find(key) ?? [])
        .slice(0, 1)
    );
  };
  return [...reachable([object], ownerOf)];
}

export interface OwnedPod {
  readonly pod: KubeObject;
  readonly controller: KubeObject | undefined;
}

/**
 * Groups the unfinished Pods by the key of their nearest replicated owner. The Pods of Jobs come and go, and each would
 * cause a new point, so they are omitted.
 */
export function podsByOwner(
  objects: Iterable<KubeObject>,
  find: (key: string) => KubeObject | undefined,
  isReplicated: (key: string) => boolean,
): ReadonlyMap<string, readonly OwnedPod[]> {
  const owned = [...objects].flatMap((pod) => {
    if (kindOf(pod) !== 'Pod' || hasTerminated(pod) || !isPresent(pod)) return [];
    const chain = withOwners(pod, find);
    const owner = chain.map(objectKey).find(isReplicated);
    if (owner === undefined || chain.some((link) => kindOf(link) === 'Job.batch')) return [];
    return [{ owner, pod, controller: chain[1] }];
  });
  return Map.groupBy(
    owned.toSorted((a, b) => compareText(a.pod.metadata.name, b.pod.metadata.name)),
    ({ owner }) => owner,
  );
}

export interface PodCheck extends BaselineCheck {
  /** By node name. */
  readonly zones?: ReadonlyMap<string, string | undefined> | undefined;
  /** Returns a Pod as it can be created again. Default: no whole Pod is recorded. */
  readonly normalize?: ((pod: KubeObject) => KubeObject) | undefined;
}

/**
 * The record of one object's Pods. What an outage or a fence has done to them is not recorded.
 * @param before its record in the previous point
 */
export function nextPodRecord(
  owner: KubeObject,
  pods: readonly OwnedPod[],
  before: readonly PodGroup[],
  check: PodCheck & { readonly isEdited: boolean },
): readonly PodGroup[] {
  const serving = pods.filter(({ pod }) => isServing(pod)).length;
  if (before.length > 0 && !check.isHealthy && serving <= readyIn(before)) return before;
  const present = groupsOf(pods, readyIn(before) - serving, check);
  if (!isCustomResource(owner)) return present;
  // The operator may not have acted on a lower number yet.
  const [wanted, earlier = 0] = [wantedPodsOf(owner), before[0]?.replicas];
  const replicas = wanted !== undefined && serving >= readyIn(before) ? Math.max(wanted, earlier) : wanted;
  const record = present.map((group) => ({ ...group, ...(replicas !== undefined && { replicas }) }));
  return withAbsentPods(record, before, check);
}

/** Adds the Pods that the owner should still have. If it has none, only they show where its volumes belong. */
function withAbsentPods(
  present: readonly PodGroup[],
  before: readonly PodGroup[],
  { isEdited, at: now }: Parameters<typeof nextPodRecord>[3],
): readonly PodGroup[] {
  const record = [...present];
  const expected = before.filter((group) => !isEdited && !isAbsenceNormal(group, now));
  const sizeOf = (groups: readonly PodGroup[]) => sumOf(groups, (one) => Math.max(one.count, one.ready));
  const mounted = new Set(present.flatMap(({ mounts = [] }) => mounts.flatMap(({ claims }) => claims)));
  // Those that were missing already come first, so that they keep their time.
  for (const earlier of before.toSorted((a, b) => Math.sign(a.count) - Math.sign(b.count))) {
    const { missingSince = toRfc3339(now), mounts, ...group } = earlier;
    const isAlike = ({ spec }: PodGroup) => isDeepStrictEqual(needsOf(spec), needsOf(group.spec));
    const ready = Math.min(
      expected.includes(earlier) ? group.ready : 0,
      readyIn(expected.filter(isAlike)) - readyIn(record.filter(isAlike)),
      sizeOf(expected) - sizeOf(record),
    );
    const left = mounts?.filter(({ claims }) => !claims.some((claim) => mounted.has(claim)));
    const absent = { ...group, count: 0, ...(left?.length && { mounts: left }) };
    if (ready > 0) record.push({ ...absent, ready, missingSince });
    else if (present.length === 0) record.push({ ...absent, ready: 0 });
  }
  return record;
}

/** An operator replaces a Pod within this time. One that stays away was scaled down, for example by an autoscaler. */
const MAX_ABSENCE = minutes(10);

export const isAbsenceNormal = (
  { missingSince = '' }: Pick<PodGroup, 'missingSince'>,
  now: Instant,
): boolean => elapsed(fromRfc3339(missingSince) ?? now, now) >= MAX_ABSENCE;

/** @param lost how many fewer serve than before. Up to that many Pods that have just failed are still expected. */
function groupsOf(pods: readonly OwnedPod[], lost: number, check: PodCheck): PodGroup[] {
  const admitted = pods.map((one) => ({ ...one, spec: admittedSpec(one) }));
  const groups = Map.groupBy(admitted, ({ pod, spec }) =>
    JSON.stringify([pod.metadata.namespace, mainOwnerOf(pod)?.name, needsOf(spec)]),
  );
  let missing = lost;
  const sorted = [...groups].toSorted(([a], [b]) => compareText(a, b));
  return sorted.map(([, members]) => {
    const group = members.map(({ pod }) => pod);
    const failed = Math.min(Math.max(missing, 0), group.filter((pod) => hasJustFailed(pod, check.at)).length);
    missing -= failed;
    const annotations = commonLabels(group.map(({ metadata }) => omit(metadata.annotations, [LAST_APPLIED])));
    const mounts = group.flatMap((pod) => mountOf(pod, check));
    return {
      namespace: group[0]?.metadata.namespace ?? '',
      labels: commonLabels(group.map(({ metadata }) => metadata.labels ?? {})),
      ...(Object.keys(annotations).length > 0 && { annotations }),
      spec: members[0]?.spec ?? {},
      count: group.length,
      ready: group.filter(isServing).length + failed,
      ...(mounts.length > 0 && { mounts }),
    };
  });
}

/** What matters in a record. A Pod that is merely replaced by an equal one does not change it. */
export const essenceOf = (groups: readonly PodGroup[] = []): unknown =>
  groups.map(({ spec, count, ready, mounts }) => [needsOf(spec), count, ready, mounts]);

const keepsRunning = (pod: KubeObject): boolean =>
  (textAt(pod, 'spec', 'restartPolicy') ?? 'Always') === 'Always';

/** Whether a Pod is ready, and is not one that runs to completion. */
export const isServing = (pod: KubeObject): boolean =>
  keepsRunning(pod) && conditionOf(pod, 'Ready')?.status === 'True';

function hasJustFailed(pod: KubeObject, now: Instant): boolean {
  const since = fromRfc3339(conditionOf(pod, 'Ready')?.lastTransitionTime ?? pod.metadata.creationTimestamp);
  return keepsRunning(pod) && !isServing(pod) && elapsed(since ?? now, now) < BASELINE_WINDOW;
}

function mountOf(pod: KubeObject, { zones, normalize }: PodCheck): NonNullable<PodGroup['mounts']> {
  const [claims, node] = [claimNamesOf(pod['spec']), textAt(pod, 'spec', 'nodeName')];
  if (claims.length === 0) return [];
  const zone = node === undefined ? undefined : zones?.get(node);
  const isOperated = isCustom(groupOf(mainOwnerOf(pod)?.apiVersion ?? 'v1'));
  const whole = isOperated && keepsRunning(pod) && normalize && { pod: normalize(pod) };
  return [{ claims: [...claims], ...(node && { node }), ...(zone && { zone }), ...whole }];
}

/** Commands and variables are most of a spec's size, and can hold passwords that an operator has generated. */
function admittedSpec({ pod, controller }: OwnedPod): Fields {
  const spec = omit(fieldsAt(pod, 'spec'), ['nodeName', 'ephemeralContainers']);
  const lists = ['containers', 'initContainers'].filter((list) => list in spec);
  const containers = lists.map((list): [string, unknown] => [
    list,
    arrayAt(spec, list)
      .filter(isFields)
      .map((container) => omit(container, ['env', 'command', 'args'])),
  ]);
  const trimmed = { ...spec, ...Object.fromEntries(containers) };
  if (mainOwnerOf(pod)?.kind !== 'DaemonSet') return trimmed;
  // Its controller has tied each Pod to one node.
  const affinity = fieldsAt(controller, 'spec', 'template', 'spec', 'affinity');
  return { ...omit(trimmed, ['affinity']), ...(affinity !== undefined && { affinity }) };
}

const POD_NEEDS: readonly string[] = [
  'nodeSelector',
  'affinity',
  'tolerations',
  'topologySpreadConstraints',
  'schedulerName',
  'priorityClassName',
  'runtimeClassName',
  'serviceAccountName',
  'securityContext',
  'resources',
];

const needsOf = (spec: Fields): unknown => [
  pick(spec, POD_NEEDS),
  [...arrayAt(spec, 'initContainers'), ...arrayAt(spec, 'containers')].map((container) =>
    ['image', 'resources', 'securityContext'].map((field) => at(container, field)),
  ),
];
