/** The scheduler's rules that need no volumes, with its words for a node that they rule out. Pure. */
import { isReady, type Node, namespaceOf, type Pod, type PodAffinityTerm } from '../objects.ts';
import { amountOf, containersOf, podAmount } from '../quantities.ts';
import { isSelected, selects } from '../selectors.ts';

/** A Pod that is on a node, or waits for its volumes to be provisioned there. */
export interface Resident {
  readonly pod: Pod;
  readonly node: Node;
}

const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';
const PREFERRED = 'preferredDuringSchedulingIgnoredDuringExecution';
const CORDON = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' };
const NOT_READY = { key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' };

const tolerates = ({ spec }: Pod, taint: { key: string; value?: string; effect: string }): boolean =>
  taint.effect === 'PreferNoSchedule' ||
  (spec.tolerations ?? []).some(
    ({ key, effect, operator, value = '' }) =>
      (key || taint.key) === taint.key &&
      (effect || taint.effect) === taint.effect &&
      (operator === 'Exists' || value === (taint.value ?? '')),
  );

const isWanted = ({ spec }: Pod, node: Node): boolean =>
  selects({ matchLabels: spec.nodeSelector ?? {} }, node.metadata.labels) &&
  isSelected(node, spec.affinity?.nodeAffinity?.[REQUIRED]);

export function nodeObstacle(pod: Pod, node: Node): string | undefined {
  if (node.spec.unschedulable && !tolerates(pod, CORDON)) return 'node(s) were unschedulable';
  const taints = [...(node.spec.taints ?? []), ...(isReady(node) ? [] : [NOT_READY])];
  if (!taints.every((taint) => tolerates(pod, taint))) return 'node(s) had untolerated taint(s)';
  return isWanted(pod, node) ? undefined : "node(s) didn't match Pod's node affinity/selector";
}

export function resourceObstacle(pod: Pod, node: Node, residents: readonly Resident[]): string | undefined {
  const lacking = containersOf(pod.spec)
    .flatMap(({ resources }) => Object.keys(resources?.requests ?? {}))
    .find((resource) => {
      const needed = podAmount(pod.spec, 'requests', resource);
      const used = residents
        .filter((resident) => resident.node === node)
        .reduce((sum, resident) => sum + podAmount(resident.pod.spec, 'requests', resource), 0);
      return needed > 0 && used + needed > amountOf(node.status.allocatable?.[resource]);
    });
  return lacking && `Insufficient ${lacking}`;
}

const domainOf = ({ metadata }: Node, { topologyKey }: PodAffinityTerm): string | undefined =>
  metadata.labels?.[topologyKey];

const shareDomain = (term: PodAffinityTerm, one: Node, other: Node): boolean =>
  domainOf(one, term) !== undefined && domainOf(one, term) === domainOf(other, term);

/** A namespace selector sees only the label that every namespace has. */
function matchesTerm(term: PodAffinityTerm, owner: Pod, other: Pod): boolean {
  const {
    labelSelector,
    namespaceSelector,
    namespaces = namespaceSelector ? [] : [namespaceOf(owner)],
  } = term;
  const isInScope =
    namespaces.includes(namespaceOf(other)) ||
    (namespaceSelector !== undefined &&
      selects(namespaceSelector, { 'kubernetes.io/metadata.name': namespaceOf(other) }));
  return isInScope && labelSelector !== undefined && selects(labelSelector, other.metadata.labels);
}

const repels = (one: Resident, other: Resident): boolean =>
  (one.pod.spec.affinity?.podAntiAffinity?.[REQUIRED] ?? []).some(
    (term) => shareDomain(term, one.node, other.node) && matchesTerm(term, one.pod, other.pod),
  );

function isAttracted({ pod, node }: Resident, residents: readonly Resident[]): boolean {
  const terms = pod.spec.affinity?.podAffinity?.[REQUIRED] ?? [];
  const matchesAll = (other: Pod): boolean => terms.every((term) => matchesTerm(term, pod, other));
  const partners = residents.filter((resident) => matchesAll(resident.pod));
  // The first of several Pods that attract each other may go anywhere.
  if (partners.length === 0 && matchesAll(pod)) return terms.every((term) => shareDomain(term, node, node));
  return terms.every((term) => partners.some((partner) => shareDomain(term, node, partner.node)));
}

function isSpread({ pod, node }: Resident, residents: readonly Resident[], nodes: readonly Node[]): boolean {
  return (pod.spec.topologySpreadConstraints ?? []).every((term) => {
    if (term.whenUnsatisfiable !== 'DoNotSchedule') return true;
    const peers = residents.filter((one) => isWanted(pod, one.node) && matchesTerm(term, pod, one.pod));
    const countAt = (place: Node): number =>
      peers.filter((peer) => shareDomain(term, place, peer.node)).length;
    const eligible = nodes.filter((one) => isWanted(pod, one) && shareDomain(term, one, one));
    const added = Number(matchesTerm(term, pod, pod));
    return (
      eligible.includes(node) && countAt(node) + added - Math.min(...eligible.map(countAt)) <= term.maxSkew
    );
  });
}

export function neighbourObstacle(
  candidate: Resident,
  residents: readonly Resident[],
  nodes: readonly Node[],
): string | undefined {
  if (!isSpread(candidate, residents, nodes)) return "node(s) didn't match pod topology spread constraints";
  if (!isAttracted(candidate, residents)) return "node(s) didn't match pod affinity rules";
  if (residents.some((other) => repels(candidate, other)))
    return "node(s) didn't match pod anti-affinity rules";
  return residents.some((other) => repels(other, candidate))
    ? "node(s) didn't satisfy existing pods anti-affinity rules"
    : undefined;
}

/** Whether the arrival of another Pod can make it schedulable. */
export const awaitsNeighbours = ({ spec }: Pod): boolean =>
  spec.affinity?.podAffinity !== undefined || spec.topologySpreadConstraints !== undefined;

/** The sum of the weights of the preferences that the node would meet: the Pod's own, and those of other Pods for it. */
export function scoreOf({ pod, node }: Resident, residents: readonly Resident[]): number {
  const { nodeAffinity } = pod.spec.affinity ?? {};
  const near = (kind: 'podAffinity' | 'podAntiAffinity'): number[] =>
    residents.flatMap((one) => {
      const wishes = (owner: Pod, other: Pod): number[] =>
        (owner.spec.affinity?.[kind]?.[PREFERRED] ?? []).flatMap(({ weight, podAffinityTerm: term }) =>
          shareDomain(term, node, one.node) && matchesTerm(term, owner, other) ? weight : [],
        );
      return [...wishes(pod, one.pod), ...wishes(one.pod, pod)];
    });
  return [
    ...(nodeAffinity?.[PREFERRED] ?? []).map(({ weight, preference }) =>
      isSelected(node, { nodeSelectorTerms: [preference] }) ? weight : 0,
    ),
    ...near('podAffinity'),
    ...near('podAntiAffinity').map((weight) => -weight),
  ].reduce((sum, weight) => sum + weight, 0);
}
