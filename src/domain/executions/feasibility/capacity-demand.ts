/**
 * Computes what a recovery point's workloads need from the recovery cluster: the number of pods and each pod's
 * requests. The arithmetic follows the scheduler (KEP-753 for sidecars, KEP-2837 for pod-level requests).
 */
import { arrayAt, at, type Fields, fieldsAt, numberAt, pick, textAt } from '../../../api/fields.ts';
import { type KubeObject, mainOwnerOf, objectKey, parseRefKey } from '../../../api/object.ts';
import { type Amounts, amountsAt, maxAmounts, plus, sumOf } from '../../base/quantity.ts';
import { isCustomResource, kindOf, ownerKey } from '../../objects/kinds.ts';
import { type Labels, matches, selectorAt } from '../../objects/labels.ts';
import { HOST_LABEL, REQUIRED } from '../../objects/nodes.ts';
import { podTemplatesOf } from '../../objects/pod-template.ts';
import type { PodGroup } from '../../objects/point-format/pod-record.ts';
import type { PointObject } from '../../objects/point-format/point.ts';

export type Recorded = Pick<PointObject, 'pods' | 'stood'>;

const currentPods = (entry: Recorded | undefined): readonly PodGroup[] =>
  (entry?.pods ?? []).filter(({ count, isOutdated }) => count > 0 && isOutdated !== true);

/** The Pods of a custom resource. An operator that ties a Pod to a node chooses again in the recovery region. */
export const operatorPods = (object: KubeObject, entry: Recorded | undefined): readonly PodGroup[] =>
  (isCustomResource(object) ? currentPods(entry) : []).map((group) => {
    const { nodeSelector, affinity, ...spec } = group.spec;
    const isTied = /"(kubernetes.io\/hostname|metadata.name)"/.test(
      JSON.stringify([nodeSelector, at(affinity, 'nodeAffinity')]),
    );
    return isTied ? { ...group, spec } : group;
  });

/** A workload that is stopped, or whose Pods the source does not admit either, loses nothing if they are denied. */
export const startsPods = (object: KubeObject, entry: Recorded | undefined): boolean =>
  numberAt(object, 'spec', 'replicas') !== 0 &&
  at(object, 'spec', 'suspend') !== true &&
  !(entry?.stood?.available === 0 && entry.pods === undefined);

/**
 * The spec of a built-in workload's Pods. What injects a sidecar or sets a default may itself be part of the recovery,
 * so the record supplies what the target does not add yet.
 * @param admitted the template's Pod as the target would admit it now, if that is known
 */
function expectedSpec(template: Fields, entry: Recorded | undefined, admitted: unknown): Fields {
  const spec = { ...template, ...fieldsAt(admitted) };
  const recorded = currentPods(entry).toSorted((a, b) => b.count - a.count)[0]?.spec;
  if (recorded === undefined) return spec;
  const [containers, initContainers] = ['containers', 'initContainers'].map((list) => {
    const [own, seen] = [byName(spec, list), byName(recorded, list)];
    return [...new Set([...seen.keys(), ...own.keys()])].map((name) =>
      hasResources(own.get(name)) ? own.get(name) : (seen.get(name) ?? own.get(name)),
    );
  });
  const runtime = textAt(template, 'runtimeClassName');
  const lacksRuntime =
    runtime !== undefined &&
    runtime === recorded['runtimeClassName'] &&
    at(admitted, 'runtimeClassName') === undefined;
  const ofRuntime = lacksRuntime ? pick(recorded, ['overhead', 'nodeSelector', 'tolerations']) : {};
  return { ...spec, ...ofRuntime, containers, initContainers };
}

const byName = (spec: Fields, list: string): ReadonlyMap<unknown, unknown> =>
  new Map(arrayAt(spec, list).map((container, index) => [textAt(container, 'name') ?? index, container]));

const hasResources = (container: unknown): boolean =>
  Object.keys(fieldsAt(container, 'resources') ?? {}).length > 0;

export interface Demand {
  /** refKey of the workload. A custom resource has one demand for each kind of its Pods. */
  readonly key: string;
  readonly namespace: string | undefined;
  /** The labels by which its Pods are recognised in the recovery cluster. */
  readonly labels: Labels;
  /** The number of concurrent pods, or `each-node` for a DaemonSet. */
  readonly pods: number | 'each-node';
  /** True for a CronJob, whose pods must fit but have no capacity reserved. */
  readonly isOccasional: boolean;
  /** The requests of one pod, including `pods: 1`. */
  readonly requests: Amounts;
  /** The limits of one pod, as quotas count them. */
  readonly limits: Amounts;
  /** The pod spec, for its scheduling constraints. */
  readonly pod: unknown;
  /** No two of its pods may share a node. */
  readonly needsOwnNode: boolean;
  /** Other node labels, such as the zone, whose value no two of its pods may share. */
  readonly apartBy: readonly string[];
}

/**
 * Returns the demands of all objects that run pods, in input order. Those of a custom resource are known only from the
 * record.
 * @param entries the point's entries, by key
 * @param admitted the spec of each template's Pod as the target would admit it, by key
 */
export function demandsOf(
  objects: readonly KubeObject[],
  entries: ReadonlyMap<string, Recorded> = new Map(),
  admitted: ReadonlyMap<string, unknown> = new Map(),
): readonly Demand[] {
  const autoscaled = minimumReplicas(objects);
  return objects.flatMap((object) => {
    const key = objectKey(object);
    const entry = entries.get(key);
    const [template] = isCustomResource(object) ? [] : podTemplatesOf(object);
    if (template === undefined)
      return operatorPods(object, entry).map((group) => demandOfGroup(object, group));
    const { namespace } = object.metadata;
    const wanted = podsOf(object);
    const atLeast = autoscaled.get(scaleTarget(namespace, object.kind, object.metadata.name)) ?? 0;
    // A workload that has long been short of Pods in the source, for example for lack of quota, needs no more than it had.
    const atMost = entry?.stood && entry.pods ? sumOf(entry.pods, ({ count }) => count) : Infinity;
    return {
      key,
      namespace,
      pods: wanted === 'each-node' || wanted === 0 ? wanted : Math.min(Math.max(wanted, atLeast), atMost),
      isOccasional: kindOf(object) === 'CronJob.batch',
      ...needsOf(expectedSpec(template.spec, entry, admitted.get(key)), template.labels),
    };
  });
}

const needsOf = (
  spec: Fields,
  labels: Labels,
): Omit<Demand, 'key' | 'namespace' | 'pods' | 'isOccasional'> => ({
  labels,
  requests: podRequests(spec),
  limits: podAmounts(spec, 'limits'),
  pod: spec,
  needsOwnNode: usesHostPort(spec) || keysApart(spec, labels).includes(HOST_LABEL),
  apartBy: keysApart(spec, labels).filter((key) => key !== HOST_LABEL),
});

/** Hashes, UIDs and roles differ between regions, so the labels that name the owner are preferred. */
function demandOfGroup(owner: KubeObject, { namespace, labels, spec, count }: PodGroup): Demand {
  const naming = Object.entries(labels).filter(([, value]) => value === owner.metadata.name);
  const stable = Object.entries(labels).filter(([name]) => !/hash|uid|generation/i.test(name));
  return {
    key: objectKey(owner),
    namespace,
    // The DaemonSet controller sets this label.
    pods: 'pod-template-generation' in labels ? 'each-node' : count,
    isOccasional: false,
    ...needsOf(spec, labels),
    labels: Object.fromEntries(naming.length > 0 ? naming : stable),
  };
}

/** Zero stays zero: a workload that is scaled down is not scaled up by its autoscaler. */
function podsOf(object: KubeObject): number | 'each-node' {
  switch (kindOf(object)) {
    case 'DaemonSet.apps':
      return 'each-node';
    case 'Pod':
      return 1;
    case 'Job.batch':
      return jobPods(object.spec);
    case 'CronJob.batch':
      return isSuspended(object.spec) ? 0 : jobPods(at(object.spec, 'jobTemplate', 'spec'));
    default:
      return numberAt(object, 'spec', 'replicas') ?? 1;
  }
}

/** A suspended Job needs no pods until a user or a queueing system resumes it. */
function jobPods(spec: unknown): number {
  if (isSuspended(spec)) return 0;
  const parallelism = numberAt(spec, 'parallelism') ?? 1;
  return Math.min(parallelism, numberAt(spec, 'completions') ?? parallelism);
}

const isSuspended = (spec: unknown): boolean => at(spec, 'suspend') === true;

const scaleTarget = (namespace = '', kind = '', name = ''): string => `${namespace}/${kind}/${name}`;

/** Returns each autoscaler's `minReplicas` by scale target. */
function minimumReplicas(objects: readonly KubeObject[]): ReadonlyMap<string, number> {
  const autoscalers = objects.filter((object) => kindOf(object) === 'HorizontalPodAutoscaler.autoscaling');
  return new Map(
    autoscalers.map(({ metadata, spec }) => {
      const [kind, name] = ['kind', 'name'].map((field) => textAt(spec, 'scaleTargetRef', field));
      return [scaleTarget(metadata.namespace, kind, name), numberAt(spec, 'minReplicas') ?? 1];
    }),
  );
}

/** A pod's effective amount: the larger of containers plus sidecars, and any init container plus earlier sidecars. */
export function podAmounts(spec: unknown, which: 'requests' | 'limits'): Amounts {
  const running = plus(...arrayAt(spec, 'containers').map((container) => containerAmounts(container, which)));
  let sidecars: Amounts = new Map();
  let starting: Amounts = new Map();
  for (const container of arrayAt(spec, 'initContainers')) {
    const own = plus(containerAmounts(container, which), sidecars);
    if (textAt(container, 'restartPolicy') === 'Always') sidecars = own;
    starting = maxAmounts(starting, own);
  }
  const containers = maxAmounts(plus(running, sidecars), starting);
  const whole = new Map([...containers, ...amountsAt(spec, 'resources', which)]);
  return plus(whole, amountsAt(spec, 'overhead'));
}

/** What a pod takes of a node, including one of its `pods`. */
export const podRequests = (spec: unknown): Amounts =>
  plus(podAmounts(spec, 'requests'), new Map([['pods', 1]]));

/** A missing request defaults to the limit, as the API server does when it creates the pod. */
function containerAmounts(container: unknown, which: 'requests' | 'limits'): Amounts {
  const limits = amountsAt(container, 'resources', 'limits');
  return which === 'limits' ? limits : new Map([...limits, ...amountsAt(container, 'resources', 'requests')]);
}

const usesHostPort = (spec: unknown): boolean =>
  arrayAt(spec, 'containers').some((container) =>
    arrayAt(container, 'ports').some((port) => (numberAt(port, 'hostPort') ?? 0) > 0),
  );

/** The topology keys of the required anti-affinities to a pod's own labels. */
const keysApart = (spec: unknown, labels: Labels): readonly string[] =>
  arrayAt(spec, 'affinity', 'podAntiAffinity', REQUIRED).flatMap((term) => {
    const selector = selectorAt(term, 'labelSelector');
    return selector !== undefined && matches(selector, labels) ? (textAt(term, 'topologyKey') ?? []) : [];
  });

/**
 * Matches pods in the recovery cluster to the workloads of a recovery point, so that pods from an earlier recovery are
 * not counted twice.
 * @returns a function that finds a pod's workload; if several match, the one with the most labels wins
 */
export function ownerAmong(demands: readonly Demand[]): (pod: KubeObject) => Demand | undefined {
  const byKey = new Map(demands.map((demand) => [demand.key, demand]));
  const byNamespace = Map.groupBy(
    demands.filter(matchesByLabels).toSorted((a, b) => labelCount(b) - labelCount(a)),
    ({ namespace }) => namespace,
  );
  return (pod) => {
    const owner = mainOwnerOf(pod);
    const isOf = ({ labels }: Demand): boolean => matches({ matchLabels: labels }, pod.metadata.labels ?? {});
    const known = byKey.get(objectKey(pod)) ?? (owner && byKey.get(ownerKey(pod, owner)));
    return known ?? byNamespace.get(pod.metadata.namespace)?.find(isOf);
  };
}

/** A bare Pod is matched by name only. */
const matchesByLabels = (demand: Demand): boolean =>
  labelCount(demand) > 0 && parseRefKey(demand.key)?.kind !== 'Pod';

const labelCount = ({ labels }: Demand): number => Object.keys(labels).length;
