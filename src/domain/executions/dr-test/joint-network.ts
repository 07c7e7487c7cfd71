/**
 * Opens an application's copy to the other copies of a joint test, as far as its NetworkPolicies open it in production.
 * Each test namespace carries its original's labels under other keys, and the policies are rewritten to those keys. So
 * no application has to know the others, and no rule can select anything outside the test. Pure.
 */
import { arrayAt, at, type Fields, textAt } from '../../../api/fields.ts';
import { type KubeObject, parseRefKey } from '../../../api/object.ts';
import { distinctName } from '../../../api/ownership.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { uniqueBy } from '../../base/alike.ts';
import { drTestNamespace } from '../../data/transforms/test-namespaces.ts';
import { kindMatcher } from '../../objects/kind-names.ts';
import { kindOf } from '../../objects/kinds.ts';
import { type LabelSelector, type Labels, labelsAt, matches, selectorAt } from '../../objects/labels.ts';
import { podTemplatesOf } from '../../objects/pod-template.ts';
import type { PointManifest } from '../../objects/point-format/point.ts';
import { DR_TEST_LABEL, jointPolicy } from './network-policies.ts';

interface Application {
  readonly id: string;
  /** The namespace of its scenario. */
  readonly team: string;
  /** Under their source names, as in `point`. */
  readonly namespaces: readonly string[];
  readonly resources: DRScenarioSpec['resources'];
  readonly point: {
    readonly manifest: Pick<PointManifest, 'leftOut'> & {
      readonly objects: readonly { readonly key: string }[];
    };
    readonly object: (key: string) => KubeObject | undefined;
  };
}

export interface JointNetwork {
  /** By the name of each test namespace. */
  readonly namespaces: ReadonlyMap<string, Readonly<{ labels: Labels; policies: readonly KubeObject[] }>>;
  readonly warnings: readonly string[];
}

type Requirement = NonNullable<LabelSelector['matchExpressions']>[number];

/** The helper's namespace lacks it, so its forbidden port stays closed. */
const TEAM_LABEL = 'antipode.dev/drill-team';
const NETWORK_POLICY = { group: 'networking.k8s.io', kind: 'NetworkPolicy' };
const POLICY_KIND = `${NETWORK_POLICY.kind}.${NETWORK_POLICY.group}`;

const DIRECTIONS = [
  { type: 'Ingress', rules: 'ingress', peers: 'from' },
  { type: 'Egress', rules: 'egress', peers: 'to' },
] as const;

const sourceLabel = (key: string): string => `source.antipode.dev/${distinctName('label', [key], 63)}`;

const UNKNOWN_POLICIES =
  "The copy had no connections to other teams' copies, because the recovery point may lack NetworkPolicies, or has policies of a network plugin. To test those connections, protect whole namespaces with standard NetworkPolicies.";

export function jointNetwork(application: Application): JointNetwork {
  const { id, team, namespaces, point } = application;
  const isKnown = hasAllPolicies(application);
  const scope: readonly Requirement[] = [
    { key: DR_TEST_LABEL, operator: 'In', values: [id] },
    isKnown ? { key: TEAM_LABEL, operator: 'Exists' } : { key: TEAM_LABEL, operator: 'In', values: [team] },
  ];
  const objects = Map.groupBy(
    point.manifest.objects.flatMap(({ key }) =>
      /^(ConfigMap|Secret)\//.test(key) ? [] : (point.object(key) ?? []),
    ),
    ({ metadata }) => metadata.namespace ?? '',
  );
  const entries = namespaces.map((source) => {
    const name = drTestNamespace(id, source);
    const original = {
      ...point.object(`Namespace/${source}`)?.metadata.labels,
      'kubernetes.io/metadata.name': source,
    };
    const labels = Object.fromEntries(
      Object.entries(original).map(([key, text]) => [sourceLabel(key), text]),
    );
    const policies = DIRECTIONS.flatMap((direction) =>
      openings(objects.get(source) ?? [], direction, scope),
    ).map((spec) => jointPolicy(name, id, spec));
    const distinct = uniqueBy(policies, ({ metadata }) => metadata.name);
    return [name, { labels: { ...labels, [TEAM_LABEL]: team }, policies: distinct }] as const;
  });
  return { namespaces: new Map(entries), warnings: isKnown ? [] : [UNKNOWN_POLICIES] };
}

/** A policy that is missing or not understood must not count as the absence of a restriction. */
function hasAllPolicies({ resources, point: { manifest } }: Application): boolean {
  const { labelSelector, includeKinds, excludeKinds = [], exclude = [] } = resources;
  const excluded = [...excludeKinds, ...exclude.map((name) => name.split('/')[0] ?? '')];
  const unread = [
    ...manifest.leftOut,
    ...manifest.objects.filter(({ key }) => !key.startsWith(`${POLICY_KIND}/`)),
  ];
  return (
    (labelSelector ?? includeKinds) === undefined &&
    !kindMatcher(excluded)(NETWORK_POLICY) &&
    !unread.some(({ key }) => parseRefKey(key)?.kind.endsWith(NETWORK_POLICY.kind) === true)
  );
}

/** @returns the specs of the policies that one namespace gets for one direction */
function openings(
  objects: readonly KubeObject[],
  { type, rules, peers }: (typeof DIRECTIONS)[number],
  scope: readonly Requirement[],
): readonly Fields[] {
  const everyone = { namespaceSelector: { matchExpressions: scope } };
  const translated = (peer: unknown): readonly Fields[] => {
    const namespaces = selectorAt(peer, 'namespaceSelector');
    if (namespaces === undefined) return coversAllPods(at(peer, 'ipBlock')) ? [everyone] : [];
    const renamed = requirementsOf(namespaces).map((one) => ({ ...one, key: sourceLabel(one.key) }));
    const namespaceSelector = { matchExpressions: [...scope, ...renamed] };
    return [{ namespaceSelector, podSelector: at(peer, 'podSelector') }];
  };
  const policies = objects.filter(
    (object) => kindOf(object) === POLICY_KIND && arrayAt(object, 'spec', 'policyTypes').includes(type),
  );
  const allowed = policies.flatMap((policy) => {
    const kept = arrayAt(policy, 'spec', rules).flatMap((rule) => {
      const listed = arrayAt(rule, peers);
      const others = listed.length === 0 ? [everyone] : listed.flatMap(translated);
      // A rule without peers would allow every address.
      return others.length === 0 ? [] : { [peers]: others, ports: at(rule, 'ports') };
    });
    return kept.length === 0 ? [] : { podSelector: at(policy, 'spec', 'podSelector') ?? {}, [rules]: kept };
  });
  const unrestricted = unselectedPods(policies, objects).map((podSelector) => ({
    podSelector,
    [rules]: [{ [peers]: [everyone] }],
  }));
  return [...allowed, ...unrestricted].map((spec) => ({ ...spec, policyTypes: [type] }));
}

/** The addresses of production's Pods are unknown, but they are not link-local. */
const coversAllPods = (ipBlock: unknown): boolean =>
  textAt(ipBlock, 'cidr') === '0.0.0.0/0' &&
  arrayAt(ipBlock, 'except').every((cidr) => String(cidr).startsWith('169.254.'));

const requirementsOf = ({ matchLabels = {}, matchExpressions = [] }: LabelSelector): Requirement[] => [
  ...Object.entries(matchLabels).map(([key, value]) => ({ key, operator: 'In', values: [value] })),
  ...matchExpressions,
];

const OPPOSITES: Labels = { In: 'NotIn', NotIn: 'In', Exists: 'DoesNotExist', DoesNotExist: 'Exists' };

/**
 * Selects only Pods that none of the policies selects, by negating one requirement of each. All such combinations
 * would be exponentially many, so it takes those that the labels in Pod templates and Service selectors need.
 */
function unselectedPods(policies: readonly KubeObject[], objects: readonly KubeObject[]): LabelSelector[] {
  const selectors = policies.map((policy) => requirementsOf(selectorAt(policy, 'spec', 'podSelector') ?? {}));
  const samples = objects.flatMap((object) =>
    kindOf(object) === 'Service'
      ? labelsAt(object, 'spec', 'selector')
      : podTemplatesOf(object).map(({ labels }) => labels),
  );
  return [{}, ...samples].flatMap((labels) => {
    const unmet = selectors.flatMap(
      (all) => all.find((one) => !matches({ matchExpressions: [one] }, labels)) ?? [],
    );
    const negated = unmet.map((one) => ({ ...one, operator: OPPOSITES[one.operator] ?? one.operator }));
    return unmet.length < selectors.length ? [] : { matchExpressions: negated };
  });
}
