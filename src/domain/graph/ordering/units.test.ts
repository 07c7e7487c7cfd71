/**
 * An object that a user orders or has a readiness rule for is waited for, so it never shares a unit with its
 * dependants.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { references } from '../../../../test/support/graph/references.ts';
import {
  autoscaler,
  config,
  graph,
  ingress,
  secret,
  service,
  unitsOf,
  using,
  WEB,
  web,
} from '../../../../test/support/graph/shop-objects.ts';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import type { Graph } from '../types.ts';
import {
  compiledReadiness,
  compileReadiness,
  compileRules,
  type UserReadiness,
  type UserRule,
} from '../user-rules/compile.ts';
import type { CompiledRule } from '../user-rules/expression.ts';
import { buildGraph } from './order.ts';

interface Written {
  readonly needs?: readonly Omit<UserRule, 'name' | 'optional'>[];
  readonly readiness?: readonly Omit<UserReadiness, 'name'>[];
}

function compiled(rules: readonly Omit<UserRule, 'name' | 'optional'>[]): readonly CompiledRule[] {
  const all = compileRules(rules.map((rule, index) => ({ name: `n${index}`, optional: true, ...rule })));
  if (all.kind === 'problems') throw new Error(all.problems[0]);
  return all.rules;
}

function graphBy({ needs = [], readiness = [] }: Written, objects: readonly KubeObject[]): Graph {
  const result = buildGraph(objects, [], true, [], {
    needs: compiled(needs),
    readiness: compiledReadiness(readiness.map((rule, index) => ({ name: `r${index}`, ...rule }))),
  });
  if (result.kind !== 'graph') throw new Error(JSON.stringify(result));
  return result.graph;
}

const arrows = ({ edges }: Graph) => edges.map(({ from, to }) => `${from} waits for ${to}`);
const unitWith = ({ units }: Graph, key: string) => units.find(({ objects }) => objects.includes(key))?.id;

describe('a dependency from a user rule', () => {
  it('is a separate unit that is waited for, even if it serves only its dependant', () => {
    const needs = [{ match: "object.kind == 'Deployment'", needs: { object: "'Service/shop/web'" } }];

    expect(arrows(graphBy({ needs }, [service('web'), web()]))).toEqual([
      `${WEB} waits for Service/shop/web`,
    ]);
  });
});

describe('an object that a readiness rule matches', () => {
  const filled = { match: "object.kind == 'Secret'", ready: "object.metadata.annotations.filled == 'yes'" };
  const reachable = { match: "object.kind == 'Service'", ready: 'has(object.status.loadBalancer.ingress)' };
  const warm = { match: "object.kind == 'Deployment'", ready: "object.metadata.annotations.warm == 'yes'" };

  it('is a unit that is waited for, though only one workload uses it', () => {
    const built = graphBy({ readiness: [filled] }, [secret('pw'), web(using('pw'))]);

    expect(arrows(built)).toEqual([`${WEB} waits for Secret/shop/pw`]);
  });

  it('does not share a unit with its dependants', () => {
    const built = graphBy({ readiness: [reachable] }, [service('web'), web(), ingress('front', 'web')]);

    expect(arrows(built)).toEqual(['Ingress.networking.k8s.io/shop/front waits for Service/shop/web']);
  });

  it('still shares a unit with its own dependencies', () => {
    const built = graphBy({ readiness: [warm] }, [secret('pw'), service('web'), web(using('pw'))]);

    expect(built.units.map(({ objects }) => objects)).toEqual([['Secret/shop/pw', 'Service/shop/web', WEB]]);
  });

  it('may need others that are waited for as well', () => {
    const built = graphBy({ readiness: [warm, filled] }, [secret('pw'), web(using('pw')), autoscaler('web')]);

    expect(arrows(built)).toEqual([
      `${WEB} waits for Secret/shop/pw`,
      `HorizontalPodAutoscaler.autoscaling/shop/web waits for ${WEB}`,
    ]);
  });
});

describe('properties of user rules and units', () => {
  const name = fc.constantFrom('a', 'b', 'c');
  const someObject: fc.Arbitrary<KubeObject> = fc.oneof(
    name.map(secret),
    fc.tuple(name, name).map(([at, app]) => service(at, app)),
    fc.tuple(name, name).map(([at, to]) => ingress(at, to)),
    fc.tuple(name, name).map(([at, uses]) => aWorkload('Deployment', `shop/${at}`, using(uses))),
  );
  const someObjects = fc.uniqueArray(someObject, { selector: objectKey, minLength: 1, maxLength: 12 });

  const keys = ['Secret', 'Service', 'Deployment.apps', 'Ingress.networking.k8s.io'].flatMap((kind) =>
    ['a', 'b', 'c'].map((at) => `${kind}/shop/${at}`),
  );
  /** The edges of the test rules, each of which matches one object. */
  const ruled = keys.flatMap((from) => keys.slice(0, 6).map((to) => ({ from, to })));
  const needs = compiled(ruled.map(({ from, to }) => ({ match: isKey(from), needs: { object: `'${to}'` } })));
  const readiness = compiledReadiness(keys.map((key) => ({ name: key, match: isKey(key), ready: 'true' })));
  const some = (all: readonly unknown[]) => fc.uniqueArray(fc.nat({ max: all.length - 1 }), { maxLength: 3 });
  const someInput = fc.record({
    objects: someObjects,
    needing: some(needs),
    chosenReadiness: some(readiness),
  });
  const chosen = <Item>(all: readonly Item[], places: readonly number[]): readonly Item[] =>
    all.filter((_, place) => places.includes(place));

  it('no object shares a unit with one that the user makes it wait for, and every dependency is respected', async () => {
    await fc.assert(
      fc.property(someInput, ({ objects, needing, chosenReadiness }) => {
        const rules = { needs: chosen(needs, needing), readiness: chosen(readiness, chosenReadiness) };
        const result = buildGraph(objects, [], true, [], rules);
        if (result.kind !== 'graph') return fc.pre(false);
        const { graph: built } = result;
        const applied = built.units.flatMap((unit) => unit.objects);
        const isHere = ({ from, to }: { from: string; to: string }) =>
          from !== to && applied.includes(from) && applied.includes(to);
        const waits = chosen(ruled, needing).filter(isHere);
        const withRule = new Set(chosen(keys, chosenReadiness));
        const inferred = references(objects, { infer: true }).edges;

        for (const { from, to } of [...inferred, ...waits]) {
          expect(applied.indexOf(to)).toBeLessThan(applied.indexOf(from));
        }
        for (const { from, to } of [...inferred.filter((edge) => withRule.has(edge.to)), ...waits]) {
          expect(unitWith(built, from)).not.toBe(unitWith(built, to));
        }
      }),
      { numRuns: 200 },
    );
  });

  it('adding a rule removes no dependency, except those that end up within one unit', async () => {
    await fc.assert(
      fc.property(someInput, ({ objects, needing, chosenReadiness }) => {
        const by = (places: readonly number[], others: readonly number[]) =>
          buildGraph(objects, [], true, [], {
            needs: chosen(needs, places),
            readiness: chosen(readiness, others),
          });
        const fewer = by(needing.slice(1), chosenReadiness.slice(1));
        const more = by(needing, chosenReadiness);
        if (fewer.kind !== 'graph' || more.kind !== 'graph') return fc.pre(false);

        const kept = new Set(reasons(more.graph).map(describeReason));
        const lost = reasons(fewer.graph).filter(
          (reason) =>
            !kept.has(describeReason(reason)) &&
            unitWith(more.graph, reason.from) !== unitWith(more.graph, reason.to),
        );
        expect(lost.map(describeReason)).toEqual([]);
      }),
      { numRuns: 200 },
    );
  });
});

/** Returns a CEL expression that matches only the object with this key. */
function isKey(key: string): string {
  const [kind = '', , at] = key.split('/');
  return `object.kind == '${kind.replace(/\..*/, '')}' && object.metadata.name == '${at}'`;
}

/** Returns the evidence for all dependencies between units. */
const reasons = ({ edges }: Graph) => edges.flatMap(({ because }) => because);
const describeReason = ({ from, to, rule }: ReturnType<typeof reasons>[number]): string =>
  `${rule}: ${from} needs ${to}`;

it.each([
  ['patch', 'db.example', true],
  ['get', 'db.example', false],
  ['patch', 'apps', false],
])('with the permission to %s a webhook for %s, its backend starts with it: %s', (verb, group, expected) => {
  const configuration = anObject('MutatingWebhookConfiguration', 'web', {
    apiVersion: 'admissionregistration.k8s.io/v1',
    webhooks: [
      { clientConfig: { service: { namespace: 'shop', name: 'web' } }, rules: [{ apiGroups: [group] }] },
    ],
  });

  const { units } = graph([
    web(),
    service('web'),
    configuration,
    anObject('ClusterRole', 'web', {
      rules: [{ resources: ['mutatingwebhookconfigurations'], verbs: [verb] }],
    }),
    anObject('ClusterRoleBinding', 'web', {
      roleRef: { kind: 'ClusterRole', name: 'web' },
      subjects: [{ kind: 'ServiceAccount', namespace: 'shop', name: 'default' }],
    }),
  ]);

  expect(units.find(({ id }) => id === WEB)?.objects.includes(objectKey(configuration))).toBe(expected);
});

const namespace = anObject('Namespace', 'shop');

describe('objects that nothing refers to', () => {
  it('are one unit for each namespace, named after the first, which waits for the namespace only', () => {
    const objects = [
      namespace,
      secret('release-2'),
      secret('release-1'),
      config('notes'),
      anObject('Role', 'shop/auditor'),
      anObject('Secret', 'other/release'),
    ];

    expect(unitsOf(objects)).toEqual({
      'Namespace/shop': ['Namespace/shop'],
      'Secret/other/release': ['Secret/other/release'],
      'Secret/shop/release-1': [
        'Secret/shop/release-1',
        'Secret/shop/release-2',
        'ConfigMap/shop/notes',
        'Role.rbac.authorization.k8s.io/shop/auditor',
      ],
    });
    expect(graph(objects).edges.map(({ from, to }) => [from, to])).toEqual([
      ['Secret/shop/release-1', 'Namespace/shop'],
    ]);
  });

  it('are at most two hundred in one unit', () => {
    const many = Array.from({ length: 450 }, (_, index) => secret(`s${String(index).padStart(3, '0')}`));

    expect(graph(many).units.map(({ id, objects }) => [id, objects.length])).toEqual([
      ['Secret/shop/s000', 200],
      ['Secret/shop/s200', 200],
      ['Secret/shop/s400', 50],
    ]);
  });

  it('stay separate when a user orders them or a readiness rule matches them', () => {
    const objects = [secret('a'), secret('b'), secret('c'), secret('d'), secret('e')];
    const readiness = compileReadiness([
      { name: 'filled', match: "object.metadata.name == 'c'", ready: 'has(object.data.key)' },
    ]);
    if (readiness.kind !== 'compiled') throw new Error('the rule is wrong');
    const explicit = [{ before: 'Secret/shop/a', after: 'Secret/shop/b' }];

    const result = buildGraph(objects, explicit, true, [], { needs: [], readiness: readiness.rules });

    const units = result.kind === 'graph' ? result.graph.units.map((unit) => unit.objects) : [];
    expect(units.toSorted(([a = ''], [b = '']) => a.localeCompare(b))).toEqual([
      ['Secret/shop/a'],
      ['Secret/shop/b'],
      ['Secret/shop/c'],
      ['Secret/shop/d', 'Secret/shop/e'],
    ]);
  });

  it('are not batched if they have to become ready or are workloads', () => {
    const objects = [
      secret('a'),
      anObject('PersistentVolumeClaim', 'shop/data'),
      service('lonely'),
      anObject('Widget', 'shop/gadget', { apiVersion: 'example.com/v1' }),
      anObject('CronJob', 'shop/nightly'),
      anObject('Secret', 'shop/token', { type: 'kubernetes.io/service-account-token' }),
    ];

    expect(graph(objects).units.every((unit) => unit.objects.length === 1)).toBe(true);
  });

  it('are not batched if a workload uses them, even through a likely edge', () => {
    const envFrom = [{ secretRef: { name: 'used' } }];
    const env = [{ name: 'NOTES_CONFIGMAP', value: 'notes' }];
    const named = web({ containers: [{ envFrom, env }] });

    const units = unitsOf([named, secret('used'), config('notes'), secret('loose-1'), secret('loose-2')]);

    expect(units['Secret/shop/loose-1']).toEqual(['Secret/shop/loose-1', 'Secret/shop/loose-2']);
    expect(units[WEB]).toContain(WEB);
  });
});
