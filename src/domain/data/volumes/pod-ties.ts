/** Derives from a point's Pods which nodes a PVC's volume must suit, and how it is tied to other volumes. Pure. */

import { arrayAt, type Fields, fieldsAt, omit, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { indexBy } from '../../base/alike.ts';
import { reachable } from '../../graph/ordering/topology.ts';
import { type Labels, matches, selectorAt } from '../../objects/labels.ts';
import { HOST_LABEL, PREFERRED, REQUIRED, ZONE_LABEL } from '../../objects/nodes.ts';
import { claimNamesOf, podTemplatesOf } from '../../objects/pod-template.ts';
import type { PodGroup } from '../../objects/point-format/pod-record.ts';
import { commonConstraints, distinct, type Tie, type Workload } from './scheduling.ts';

/** One Pod that mounts PVCs, or all Pods of a group that mounts none. PVCs are given as `namespace/name`. */
interface Pod {
  readonly owner: KubeObject;
  readonly namespace: string;
  readonly labels: Labels;
  /** As it will probably be admitted. */
  readonly spec: Fields;
  /** What its template alone asks for. */
  readonly written: Fields;
  readonly claims: readonly string[];
  /** Where it ran in the source, by topology key. */
  readonly ran: Readonly<Record<string, string | undefined>>;
  readonly count: number;
}

export interface Owner {
  readonly object: KubeObject;
  readonly pods?: readonly PodGroup[] | undefined;
}

function podsOf({ object: owner, pods = [] }: Owner, allClaims: readonly string[]): readonly Pod[] {
  const templates = podTemplatesOf(owner);
  // The template can be newer than the Pods, so it wins where both say something.
  const written = (templates.length === 1 ? templates[0]?.spec : undefined) ?? {};
  const recorded = pods.flatMap(
    ({ namespace: source, labels, spec: admitted, count, mounts }): readonly Pod[] => {
      const namespace = owner.metadata.namespace ?? source;
      const merged = (field: string) => ({ ...fieldsAt(admitted, field), ...fieldsAt(written, field) });
      const tolerations = [admitted, written].flatMap((one) => arrayAt(one, 'tolerations'));
      const spec = {
        ...admitted,
        nodeSelector: merged('nodeSelector'),
        affinity: merged('affinity'),
        tolerations,
      };
      const pod = { owner, namespace, labels, spec, written };
      return (
        mounts?.map(({ claims, node, zone }) => ({
          ...pod,
          claims: claims.map((name) => `${namespace}/${name}`),
          ran: { [HOST_LABEL]: node, [ZONE_LABEL]: zone },
          count: 1,
        })) ?? [{ ...pod, claims: [], ran: {}, count }]
      );
    },
  );
  const mounted = new Set(recorded.flatMap(({ claims }) => claims));
  const { namespace = '', name } = owner.metadata;
  const stems = arrayAt(owner, 'spec', 'volumeClaimTemplates').map(
    (template) => `${namespace}/${textAt(template, 'metadata', 'name')}-${name}`,
  );
  const ofReplicas =
    stems.length === 0 ? [] : allClaims.filter((one) => stems.includes(one.replace(/-\d+$/, '')));
  const replicas = [...Map.groupBy(ofReplicas, (claim) => claim.slice(claim.lastIndexOf('-'))).values()];
  // Templates stand in for the Pods that were not seen.
  const unseen = templates.flatMap(({ spec, labels }) =>
    (replicas.length === 0 ? [[]] : replicas)
      .map((own) => [...claimNamesOf(spec).map((claim) => `${namespace}/${claim}`), ...own])
      .filter((claims) => claims.some((claim) => !mounted.has(claim)))
      .map((claims) => ({ owner, namespace, labels, spec, written: spec, claims, ran: {}, count: 1 })),
  );
  return [...recorded, ...unseen];
}

function selects(term: unknown, pod: Pod, other: Pod): boolean {
  const [selector, named] = [selectorAt(term, 'labelSelector'), arrayAt(term, 'namespaces')];
  const namespaces = selectorAt(term, 'namespaceSelector');
  const isInScope =
    namespaces === undefined && named.length === 0
      ? pod.namespace === other.namespace
      : named.includes(other.namespace) ||
        (namespaces !== undefined && matches(namespaces, { 'kubernetes.io/metadata.name': other.namespace }));
  return isInScope && selector !== undefined && matches(selector, other.labels);
}

const keyOf = (term: unknown): string => textAt(term, 'topologyKey') ?? '';

/** Whether two Pods shared a node or zone in the source. Undefined if that is not known. */
const shared = (key: string, a: Pod, b: Pod): boolean | undefined =>
  a.ran[key] === undefined || b.ran[key] === undefined ? undefined : a.ran[key] === b.ran[key];

interface Link {
  readonly key: string;
  readonly pods: readonly Pod[];
}

/** Any Pod that an affinity selects satisfies it, so it ties a Pod to one that it ran beside, or to the only one. */
const affinityLinks = (pods: readonly Pod[]): readonly Link[] =>
  pods.flatMap((pod) =>
    arrayAt(pod.spec, 'affinity', 'podAffinity', REQUIRED).flatMap((term) => {
      const [key, selected] = [keyOf(term), pods.filter((other) => selects(term, pod, other))];
      const only = selected.length === 1 ? selected.find(({ count }) => count <= 1) : undefined;
      const partner = selected.find((other) => shared(key, pod, other) === true) ?? only;
      return partner === undefined ? [] : [{ key, pods: [pod, partner] }];
    }),
  );

/** The Pods that must be in the same domain of a topology key as `start`, which is the first. */
function linkedTo(start: Pod, key: string, links: readonly Link[]): readonly Pod[] {
  const binding = links.filter((link) => link.key === key || link.key === HOST_LABEL);
  return [...reachable([start], (pod) => binding.flatMap(({ pods }) => (pods.includes(pod) ? pods : [])))];
}

type Rule = Omit<Tie, 'claim'>;

/** What the spec of `pod` asks about `other`, beyond a required affinity. */
function declared(pod: Pod, other: Pod): readonly Rule[] {
  const rules = (terms: readonly unknown[], isApart: boolean, strength: (term: unknown) => Tie['strength']) =>
    terms
      .filter((term) => selects(term, pod, other))
      .map((term) => ({ key: keyOf(term), isApart, strength: strength(term) }));
  const preferred = (kind: string) =>
    arrayAt(pod.spec, 'affinity', kind, PREFERRED).map((term) => fieldsAt(term, 'podAffinityTerm'));
  return [
    ...rules(arrayAt(pod.spec, 'affinity', 'podAntiAffinity', REQUIRED), true, () => 'Required'),
    ...rules(preferred('podAntiAffinity'), true, () => 'Preferred'),
    ...rules(preferred('podAffinity'), false, () => 'Preferred'),
    // A spread allows some Pods to share a domain, and the source shows which.
    ...rules(arrayAt(pod.spec, 'topologySpreadConstraints'), true, (term) =>
      textAt(term, 'whenUnsatisfiable') === 'DoNotSchedule' && shared(keyOf(term), pod, other) === false
        ? 'IfPossible'
        : 'Preferred',
    ),
  ];
}

/** Sharing a node is not repeated for its own sake, because the nodes of the recovery region may have less room. */
function observed(pod: Pod, other: Pod, hasSeveralZones: boolean): readonly Rule[] {
  const apart = [HOST_LABEL, ZONE_LABEL]
    .filter((key) => pod.owner === other.owner && shared(key, pod, other) === false)
    .map((key) => ({ key, isApart: true }));
  const isInSameZone =
    hasSeveralZones && pod.owner !== other.owner && shared(ZONE_LABEL, pod, other) === true;
  return [...apart, ...(isInSameZone ? [{ key: ZONE_LABEL, isApart: false }] : [])].map((rule) => ({
    ...rule,
    strength: 'Observed',
  }));
}

/** A controller adds these. They differ between the regions, and the first shows that it is a StatefulSet. */
const HASHES = ['controller-revision-hash', 'pod-template-hash', 'rollouts-pod-template-hash'] as const;

function labelsOfNext({ owner, labels }: Pod, claim: string, pods: readonly Pod[]): Labels | undefined {
  const [template, another] = podTemplatesOf(owner);
  const common = template !== undefined && another === undefined ? template.labels : omit(labels, HASHES);
  const isReplica = HASHES[0] in labels || arrayAt(owner, 'spec', 'volumeClaimTemplates').length > 0;
  const ordinal = /-(\d+)$/.exec(claim)?.[1];
  if (isReplica && ordinal !== undefined) return { ...common, 'apps.kubernetes.io/pod-index': ordinal };
  const isAlike = (other: Pod): boolean =>
    other.owner === owner && matches({ matchLabels: common }, other.labels);
  const isAmbiguous = pods.some((other) => isAlike(other) && !other.claims.includes(claim));
  return isAmbiguous || Object.keys(common).length === 0 ? undefined : common;
}

/**
 * @param claims for each PVC, as `namespace/name`, whether Pods on several nodes can use it at once
 * @returns a function that gives the workload of such a PVC
 */
export function workloadsOf(
  owners: readonly Owner[],
  claims: ReadonlyMap<string, boolean>,
): (claim: string) => Workload {
  const names = [...claims.keys()];
  const pods = owners.flatMap((owner) => podsOf(owner, names));
  const mounts = indexBy(pods, (pod) => pod.claims);
  const links = [
    ...[...mounts].flatMap(([claim, users]) => {
      const nodes = new Set(users.flatMap((pod) => pod.ran[HOST_LABEL] ?? []));
      const ties = users.length > 1 && nodes.size <= 1 && claims.get(claim) !== true;
      return ties ? [{ key: HOST_LABEL, pods: users }] : [];
    }),
    ...affinityLinks(pods),
  ];
  const keys = [...new Set([HOST_LABEL, ...links.map(({ key }) => key)])];
  const hasSeveralZones = new Set(pods.flatMap(({ ran }) => ran[ZONE_LABEL] ?? [])).size > 1;
  const workloadOf = (claim: string): Workload => {
    const first = mounts.get(claim)?.[0];
    if (first === undefined) return { constraints: [commonConstraints([{}])], ties: [], isUnused: true };
    const linked = new Map(keys.map((key) => [key, linkedTo(first, key, links)]));
    const own = linked.get(HOST_LABEL) ?? [];
    const rulesFor = (other: Pod): readonly Rule[] =>
      own.includes(other)
        ? [{ key: HOST_LABEL, isApart: false, strength: 'Required' }]
        : [
            ...keys
              .filter((key) => linked.get(key)?.includes(other))
              .map((key) => ({ key, isApart: false, strength: 'Required' as const })),
            ...own.flatMap((pod) => [
              ...declared(pod, other),
              ...declared(other, pod),
              ...observed(pod, other, hasSeveralZones),
            ]),
          ];
    const beside = new Set(own.flatMap((pod) => pod.claims));
    const ties = pods.flatMap((other) =>
      other.claims
        .filter((name) => name !== claim && (own.includes(other) || !beside.has(name)))
        .flatMap((name) => rulesFor(other).map((rule) => ({ claim: name, ...rule }))),
    );
    const specs = [own.map(({ spec }) => spec), own.map(({ written }) => written), [first.written]];
    const labels = labelsOfNext(first, claim, pods);
    return { constraints: distinct(specs.map(commonConstraints)), ties: distinct(ties), labels };
  };
  const known = new Map<string, Workload>();
  return (claim) => known.getOrInsertComputed(claim, workloadOf);
}
