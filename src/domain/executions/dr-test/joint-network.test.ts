import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { arrayAt, at } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { type Labels, matches, selectorAt } from '../../objects/labels.ts';
import { jointNetwork } from './joint-network.ts';
import { DR_TEST_LABEL } from './network-policies.ts';

interface Pod {
  readonly namespace: Labels;
  readonly labels: Labels;
}

const policy = (spec: object, index = 0): KubeObject =>
  anObject('NetworkPolicy', `shop/p${index}`, {
    apiVersion: 'networking.k8s.io/v1',
    spec: { podSelector: {}, policyTypes: ['Ingress'], ...spec },
  });

function copyOf(name: string, objects: readonly KubeObject[], team = name, resources = {}) {
  const byKey = new Map(objects.map((object) => [objectKey(object), object]));
  const manifest = { objects: [...byKey.keys()].map((key) => ({ key })), leftOut: [] };
  const { namespaces, warnings } = jointNetwork({
    id: 'x',
    team,
    namespaces: [name],
    resources: { namespaces: [name], ...resources },
    point: { manifest, object: (key) => byKey.get(key) },
  });
  const copy = namespaces.get(`drill-x-${name}`);
  return {
    namespace: { ...copy?.labels, [DR_TEST_LABEL]: 'x' },
    labels: {},
    policies: copy?.policies ?? [],
    warnings,
  };
}

const selecting = (policies: readonly KubeObject[], labels: Labels) =>
  policies.filter((one) => matches(selectorAt(one, 'spec', 'podSelector') ?? {}, labels));

/** Whether a rule lets a Pod connect with one in another namespace. */
function allows(
  policies: readonly KubeObject[],
  own: Labels,
  other: Pod,
  rules = 'ingress',
  port = 80,
): boolean {
  const isPeer = (peer: unknown): boolean => {
    const namespaces = selectorAt(peer, 'namespaceSelector');
    return (
      namespaces !== undefined &&
      matches(namespaces, other.namespace) &&
      matches(selectorAt(peer, 'podSelector') ?? {}, other.labels)
    );
  };
  return selecting(policies, own)
    .flatMap((one) => arrayAt(one, 'spec', rules))
    .some((rule) => {
      const [peers, ports] = [arrayAt(rule, rules === 'ingress' ? 'from' : 'to'), arrayAt(rule, 'ports')];
      return (
        (peers.length === 0 || peers.some(isPeer)) &&
        (ports.length === 0 || ports.some((one) => at(one, 'port') === port))
      );
    });
}

const [aKey, aValue] = [fc.constantFrom('a', 'b'), fc.constantFrom('1', '2')];
const someLabels = fc.dictionary(aKey, aValue, { maxKeys: 2 });
const aRequirement = fc.record({
  key: aKey,
  operator: fc.constantFrom('In', 'NotIn', 'Exists', 'DoesNotExist'),
  values: fc.tuple(aValue),
});
const upToTwo = <T>(item: fc.Arbitrary<T>) => fc.array(item, { maxLength: 2 });
const aSelector = fc.oneof(
  fc.record({ matchLabels: someLabels }),
  fc.record({ matchExpressions: upToTwo(aRequirement) }),
);
const aPeer = fc.record({ namespaceSelector: aSelector, podSelector: aSelector }, { requiredKeys: [] });

it.each([
  ['Ingress', 'ingress', 'from'],
  ['Egress', 'egress', 'to'],
])('allows the same %s between copies as production, and none outside them', async (type, rules, peers) => {
  const aRule = fc.record({
    [peers]: upToTwo(aPeer),
    ports: upToTwo(fc.constantFrom({ port: 80 }, { port: 81 })),
  });
  const someSpecs = upToTwo(fc.record({ podSelector: aSelector, [rules]: upToTwo(aRule) }));
  const aPod = fc.record({ namespace: someLabels, labels: someLabels });
  await fc.assert(
    fc.property(someSpecs, someLabels, someLabels, aPod, (specs, own, unforeseen, other) => {
      const production = specs.map((spec, index) => policy({ ...spec, policyTypes: [type] }, index));
      const inProduction = (labels: Labels) =>
        selecting(production, labels).length === 0 || allows(production, labels, other, rules);

      const { policies } = copyOf('shop', [
        ...production,
        anObject('Service', 'shop/web', { spec: { selector: own } }),
      ]);
      const copy = {
        ...copyOf('blog', [anObject('Namespace', 'blog', { metadata: { labels: other.namespace } })]),
        labels: other.labels,
      };

      expect(allows(policies, own, copy, rules)).toBe(inProduction(own));
      expect(allows(policies, unforeseen, copy, rules) && !inProduction(unforeseen)).toBe(false);
      for (const namespace of [
        other.namespace,
        { [DR_TEST_LABEL]: 'x' },
        { ...copy.namespace, [DR_TEST_LABEL]: 'y' },
      ])
        expect(allows(policies, own, { ...other, namespace }, rules)).toBe(false);
    }),
    { numRuns: 300 },
  );
});

it.each([
  [{ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'blog' } } }, true],
  [{ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'wiki' } } }, false],
  [{ ipBlock: { cidr: '0.0.0.0/0' } }, true],
  [{ ipBlock: { cidr: '0.0.0.0/0', except: ['10.0.0.0/8'] } }, false],
])('with the peer %j, admits the copy of blog: %s', (peer, expected) => {
  const { policies } = copyOf('shop', [policy({ ingress: [{ from: [peer] }] })]);

  expect(allows(policies, {}, copyOf('blog', []))).toBe(expected);
});

it.each([
  ['excludes them', [], { excludeKinds: ['NetworkPolicy'] }],
  ['selects by label', [], { labelSelector: { matchLabels: { a: '1' } } }],
  ["has a plugin's own", [anObject('CiliumNetworkPolicy', 'shop/p', { apiVersion: 'cilium.io/v2' })], {}],
])('admits only its own team if its policies are unknown, because it %s', (_, objects, resources) => {
  const { policies, warnings } = copyOf('shop', objects, 'sales', resources);

  expect(['sales', 'hr'].map((team) => allows(policies, {}, copyOf('blog', [], team)))).toEqual([
    true,
    false,
  ]);
  expect(warnings).toHaveLength(1);
});
