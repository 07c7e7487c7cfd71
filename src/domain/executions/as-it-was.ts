/**
 * Compares a restored custom resource with the source: it must have its ready Pods again, and its status must be as good
 * as it was. The built-in workloads count their own Pods, so their readiness rules cover them. Pure.
 */
import { arrayAt, textAt } from '../../api/fields.ts';
import { isPresent, type KubeObject, mainOwnerOf } from '../../api/object.ts';
import { alike } from '../base/alike.ts';
import { firstFew } from '../base/first-few.ts';
import { sumOf } from '../base/quantity.ts';
import type { HealthFinding, HealthState } from '../data/databases/cluster-health.ts';
import { hasOperatorStatus } from '../data/operators/operator-managed.ts';
import type { RestoredPoint } from '../data/readiness-baseline/endpoints.ts';
import { podProblem } from '../data/workloads/unready-pods.ts';
import { runsToCompletion } from '../graph/dns-dependencies.ts';
import { isHistory, isRequiredSignal, type LostSignal, lostSignals } from '../graph/readiness/signals.ts';
import { isJudgedByStatus } from '../graph/readiness.ts';
import { type PodGroup, readyIn, wantedPodsOf } from '../objects/point-format/pod-record.ts';
import type { PointObject } from '../objects/point-format/point.ts';
import { conditionOf, hasTerminated } from '../objects/status.ts';

type Entry = Pick<PointObject, 'key' | 'pods' | 'shown' | 'stood'>;

/** Lowers each group by what the spec has lost since it was recorded: to an override, an autoscaler or an edit. */
function expectedGroups({ pods = [] }: Entry, object: KubeObject): readonly PodGroup[] {
  const wanted = wantedPodsOf(object);
  if (!isJudgedByStatus(object) || runsToCompletion(object) || wanted === 0) return [];
  if (wanted === undefined) return pods;
  return pods.map(({ ready, replicas = wanted, ...group }) => ({
    ...group,
    ready: Math.min(ready, Math.max(wanted, ready - (replicas - wanted))),
  }));
}

/** How many ready Pods a custom resource must have. Its members may each be a group, of which whole ones are dropped. */
export function expectedPodsOf(entry: Entry, object: KubeObject): number {
  const [wanted, inGroups] = [wantedPodsOf(object), readyIn(expectedGroups(entry, object))];
  if (wanted === undefined) return inGroups;
  const lost = (entry.pods?.[0]?.replicas ?? wanted) - wanted;
  return Math.min(inGroups, Math.max(wanted, readyIn(entry.pods) - lost));
}

/** Returns the entries of the objects of which more is known than their restore steps wait for. */
export const ownersToCompare = (point: RestoredPoint): readonly Entry[] =>
  point.manifest.objects.filter((entry) => {
    const { key, shown = [], stood } = entry;
    const hasMore =
      stood === undefined && shown.some((name) => !isRequiredSignal(name) || name.includes('['));
    const object = hasMore || readyIn(entry.pods) > 0 ? point.object(key) : undefined;
    return object !== undefined && isJudgedByStatus(object) && !runsToCompletion(object);
  });

export interface PodCount {
  readonly ready: number;
  readonly expected: number;
  /** Describes a Pod that exists and is not ready. */
  readonly problem: string | undefined;
  readonly message: string;
}

/** @param owned the Pods that the object controls in the recovery region */
export function countPods(inSource: number, owned: readonly KubeObject[]): PodCount {
  const isOf = (kind: string) => (pod: KubeObject) => mainOwnerOf(pod)?.kind === kind;
  const pods = owned.filter((pod) => isPresent(pod) && !hasTerminated(pod));
  // A running Job prepares the Pods that are still to come.
  const unready = pods.filter((pod) => conditionOf(pod, 'Ready')?.status !== 'True' || isOf('Job')(pod));
  const ready = pods.length - unready.length;
  // The number of a DaemonSet's Pods follows from the nodes of this cluster.
  const expected = pods.some(isOf('DaemonSet')) ? Math.min(inSource, pods.length) : inSource;
  const problem = unready[0] && `Pod ${unready[0].metadata.name}: ${podProblem(unready[0])}`;
  const cause =
    problem ?? (ready === 0 ? 'check that its operator runs in this region' : 'no other Pod exists');
  const message = `${ready} of the ${expected} Pods that it had in the source are ready; ${cause}`;
  return { ready, expected, problem, message };
}

/** What tells the roles of an operator's Pods apart, and is the same in both regions and across releases. */
const traitsOf = (labels: Readonly<Record<string, string>> = {}, spec: unknown): readonly string[] => [
  ...Object.entries(labels).flatMap((label) =>
    /hash|version|revision/.test(label[0]) ? [] : label.join('='),
  ),
  ...arrayAt(spec, 'containers').flatMap((container) => [
    `container ${textAt(container, 'name')}`,
    `image ${textAt(container, 'image')?.split('/').at(-1)?.split(/[:@]/)[0]}`,
  ]),
];

/** Counts all Pods, and then those of each role, so that a ready proxy does not stand in for a database. */
function shortageOf(entry: Entry, object: KubeObject, pods: readonly KubeObject[]): PodCount | undefined {
  const [expected, groups] = [expectedPodsOf(entry, object), expectedGroups(entry, object)];
  const roles = alike(groups, ({ labels, spec }) => traitsOf(labels, spec)).map((same) => ({
    traits: traitsOf(same[0].labels, same[0].spec),
    ready: readyIn(same),
    pods: [] as KubeObject[],
  }));
  for (const pod of pods.filter((one) => isPresent(one) && !hasTerminated(one))) {
    const own = new Set(traitsOf(pod.metadata.labels, pod['spec']));
    const fit = ({ traits }: (typeof roles)[number]) => sumOf(traits, (one) => (own.has(one) ? 1 : -1));
    const need = (role: (typeof roles)[number]) => role.ready - role.pods.length;
    roles.toSorted((a, b) => fit(b) - fit(a) || need(b) - need(a))[0]?.pods.push(pod);
  }
  const counts = roles.map((role) => countPods(role.ready, role.pods));
  // Only a Pod that is not ready shows a shortage in a role that a lower spec may have dropped.
  const short = [
    countPods(expected, pods),
    ...counts.filter(({ problem }) => problem !== undefined || expected === readyIn(groups)),
  ].filter((count) => count.ready < count.expected);
  return short.find(({ problem }) => problem !== undefined) ?? short[0];
}

export interface Restored {
  readonly entry: Entry;
  readonly object: KubeObject;
  readonly pods: readonly KubeObject[];
  /** Whether its restore step has already reported that it is not ready, and continued without it. */
  readonly isExcused: boolean;
}

/**
 * Only a Pod that exists and is not ready shows a fault. Pods that do not appear may be started on demand, and an
 * operator need not watch the namespaces of a DR test.
 */
export function compareOwner({ entry, object, pods, isExcused }: Restored, isTest: boolean): HealthFinding[] {
  const { key, shown = [], stood } = entry;
  const findings: HealthFinding[] = [];
  const shortage = shortageOf(entry, object, pods);
  if (shortage !== undefined) {
    const { problem, message } = shortage;
    const isAbandoned = countPods(0, pods).ready === 0 && !hasOperatorStatus(object) && !isTest;
    const state = problem !== undefined ? 'broken' : isAbandoned ? 'degraded' : 'changed';
    findings.push({ state, message: `${key} is not recovered: ${message}` });
  }
  const stateOf = ({ name, isBlocking, isReported }: LostSignal): HealthState | undefined => {
    if (isHistory(`${object.kind}.${name}`)) return isReported ? 'remark' : undefined;
    return isBlocking && isReported ? 'degraded' : 'changed';
  };
  const signals = stood === undefined && !isExcused ? lostSignals(object, shown) : [];
  for (const [state, lost] of Map.groupBy(signals, stateOf)) {
    const texts = lost.map((one) => (one.isReported ? one.message : `it does not report ${one.name}`));
    const message = `${key} differs from the source: ${firstFew([...new Set(texts)], 3)}`;
    if (state !== undefined) findings.push({ state, message });
  }
  if (findings.length === 0) return [{ state: 'healthy', message: `${key} is as it was in the source` }];
  return findings;
}
