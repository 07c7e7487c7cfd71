import { describe, expect, it } from 'vitest';
import { dbService, policy, promotion, volume, web } from '../../../../test/support/graph/infer/row.ts';
import { rbacRows } from '../../../../test/support/graph/infer/rows-access.ts';
import { customResourceRows } from '../../../../test/support/graph/infer/rows-custom-resources.ts';
import { backend, crd, extensionRows, guard } from '../../../../test/support/graph/infer/rows-extensions.ts';
import { networkRows } from '../../../../test/support/graph/infer/rows-network.ts';
import { podConstraintRows } from '../../../../test/support/graph/infer/rows-pod-constraints.ts';
import { podRows } from '../../../../test/support/graph/infer/rows-pods.ts';
import { scalingRows } from '../../../../test/support/graph/infer/rows-scaling.ts';
import { storageRows } from '../../../../test/support/graph/infer/rows-storage.ts';
import { structureRows } from '../../../../test/support/graph/infer/rows-structure.ts';
import { references } from '../../../../test/support/graph/references.ts';
import { anObject, ownedBy } from '../../../../test/support/objects.ts';
import type { KubeObject } from '../../../api/object.ts';
import { objectKey, refKey } from '../../../api/object.ts';
import type { KindLookup } from '../../objects/kinds.ts';
import { operatorReferences } from '../operators.ts';
import { admissionRule } from './admission.ts';
import { inferenceRules } from './rules.ts';
import { STATE_RULE } from './state-first.ts';
import { structureRules } from './structure.ts';

/** Serves one custom kind and knows which built-in owners are cluster-scoped. */
const lookup: KindLookup = (group, kind) => {
  if (group === 'shop.example' && kind === 'Promotion') return { resource: 'promotions', namespaced: true };
  if (group === 'shop.example' && kind === 'Campaign') return { resource: 'campaigns', namespaced: false };
  return undefined;
};

const tables = [
  { family: 'pods', rows: podRows, always: false },
  { family: 'custom resources that run pods', rows: customResourceRows, always: false },
  { family: 'extensions', rows: extensionRows, always: false },
  { family: 'storage', rows: storageRows, always: false },
  { family: 'network', rows: networkRows, always: false },
  { family: 'pod constraints', rows: podConstraintRows, always: false },
  { family: 'access', rows: rbacRows, always: false },
  { family: 'scaling', rows: scalingRows, always: false },
  { family: 'structure', rows: structureRows, always: true },
];

/** Returns the references that one rule finds, whether or not their targets exist. */
function findings(rule: string, objects: readonly KubeObject[], infer: boolean) {
  const { edges, missing } = references(objects, { infer, lookup });
  return [
    ...edges.map(({ from, to, rule: name, field }) => ({ from, to, rule: name, field })),
    ...missing.map(({ from, to, rule: name, field }) => ({ from, to: refKey(to), rule: name, field })),
  ].filter((finding) => finding.rule === rule);
}

describe.each(tables)('rules about $family', ({ rows, always }) => {
  it.each(rows)('$rule: $field leads to $to', ({ rule, from, otherObjects = [], to, field, optional }) => {
    const objects = [from, ...otherObjects];

    const found = findings(rule, objects, true).filter((finding) => finding.to === to);

    expect(found.map((finding) => finding.field)).toEqual([field]);
    const { missing } = references(objects, { infer: true, lookup });
    const unknown = missing.filter((candidate) => candidate.rule === rule && refKey(candidate.to) === to);
    const isThere = otherObjects.some((object) => objectKey(object) === to);
    expect(unknown.map((reference) => reference.optional)).toEqual(isThere ? [] : [optional ?? false]);
  });

  it.each(rows)(
    '$rule ($field) is used without inference: ' + String(always),
    ({ rule, from, otherObjects = [] }) => {
      expect(findings(rule, [from, ...otherObjects], false).length > 0).toBe(always);
    },
  );
});

describe('values that are not references', () => {
  it.each<{ what: string; rule: string; objects: readonly KubeObject[] }>([
    {
      what: 'an empty name',
      rule: 'volume-claim',
      objects: [web(volume({ persistentVolumeClaim: { claimName: '' } }))],
    },
    {
      what: 'an empty class',
      rule: 'claim-storage-class',
      objects: [anObject('PersistentVolumeClaim', 'shop/d', { spec: { storageClassName: '' } })],
    },
    {
      what: 'a policy for other pods, or of another namespace',
      rule: 'network-policy',
      objects: [web({}), policy('shop/db', { matchLabels: { app: 'db' } }), policy('other/deny', {})],
    },
    {
      what: 'a spec that is not a pod template',
      rule: 'service-account',
      objects: [
        anObject('Odd', 'shop/x', {
          apiVersion: 'odd.example/v1',
          spec: { template: { spec: { replicas: 3 } }, worker: { spec: { serviceAccountName: 'x' } } },
        }),
      ],
    },
    {
      what: 'limits of volumes, or of another namespace',
      rule: 'limit-range',
      objects: [
        web({}),
        anObject('LimitRange', 'shop/v', { spec: { limits: [{ type: 'PersistentVolumeClaim' }] } }),
        anObject('LimitRange', 'other/l', { spec: { limits: [{ type: 'Container' }] } }),
      ],
    },
    {
      what: 'a quota on anything but pods',
      rule: 'resource-quota',
      objects: [
        web({}),
        anObject('ResourceQuota', 'shop/q', { spec: { hard: { 'requests.storage': '1Ti', services: '9' } } }),
      ],
    },
    {
      what: 'limits for an object that runs no pods',
      rule: 'limit-range',
      objects: [
        anObject('Odd', 'shop/x', { apiVersion: 'odd.example/v1' }),
        anObject('LimitRange', 'shop/l', { spec: { limits: [{ type: 'Container' }] } }),
      ],
    },
    { what: 'fields of another type', rule: 'env-from-secret', objects: [web({ containers: 'none' })] },
    { what: 'a built-in kind', rule: 'definition', objects: [anObject('Ingress', 'shop/front')] },
    {
      what: 'an unknown custom kind',
      rule: 'definition',
      objects: [anObject('Odd', 'shop/x', { apiVersion: 'odd.example/v1' })],
    },
    {
      what: 'a binding to a ServiceAccount of the same name in another namespace',
      rule: 'granted-by',
      objects: [
        web({ serviceAccountName: 'web' }),
        anObject('RoleBinding', 'other/b', { subjects: [{ kind: 'ServiceAccount', name: 'web' }] }),
      ],
    },
    {
      what: 'a binding to all ServiceAccounts in the cluster',
      rule: 'granted-by',
      objects: [
        web({}),
        anObject('ClusterRoleBinding', 'b', {
          subjects: [{ kind: 'Group', name: 'system:serviceaccounts' }],
        }),
      ],
    },
    {
      what: 'a budget without a selector',
      rule: 'disruption-budget',
      objects: [web({}), anObject('PodDisruptionBudget', 'shop/b', { spec: {} })],
    },
    {
      what: 'a budget in another namespace',
      rule: 'disruption-budget',
      objects: [web({}), anObject('PodDisruptionBudget', 'other/b', { spec: { selector: {} } })],
    },
  ])('$what yields no $rule edge', ({ rule, objects }) => {
    expect(findings(rule, objects, true)).toEqual([]);
  });

  it.each<{ what: string; rule: string; objects: readonly KubeObject[] }>([
    {
      what: 'a name outside of the cluster',
      rule: 'external-name',
      objects: [dbService({ type: 'ExternalName', externalName: 'db.example.com' })],
    },
    {
      what: 'a Service with a selector',
      rule: 'service-endpoints',
      objects: [dbService({ selector: { app: 'db' } })],
    },
    {
      what: 'an API that the cluster serves itself',
      rule: 'aggregated-api',
      objects: [
        promotion(),
        anObject('APIService', 'v1.shop.example', { spec: { group: 'shop.example', version: 'v1' } }),
      ],
    },
    {
      what: 'affinity to another workload',
      rule: 'service-name-in-environment',
      objects: [
        web({
          affinity: {
            podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ labelSelector: {} }] },
          },
          topologySpreadConstraints: [{ labelSelector: { matchLabels: { app: 'db' } } }],
        }),
      ],
    },
  ])('$what yields no $rule edge', ({ rule, objects }) => {
    expect(findings(rule, objects, true)).toEqual([]);
  });

  it('a CRD does not wait for its conversion webhook, or the operator would never start', () => {
    const { edges } = references([crd, guard, backend], { infer: true });

    expect(edges.filter(({ from }) => from.startsWith('CustomResourceDefinition'))).toEqual([]);
  });

  it('an object never needs itself', () => {
    const self = anObject('ConfigMap', 'shop/cfg');
    const odd = { ...self, metadata: { ...self.metadata, ownerReferences: [ownedBy(self)] } };

    const { edges, missing } = references([odd], { infer: true });

    expect(edges).toEqual([]);
    expect(missing.map(({ rule }) => rule)).toEqual(['namespace']);
  });
});

describe('the catalogue', () => {
  const ruleCatalogue = [...structureRules, ...inferenceRules, admissionRule];

  it('lists every rule once, with a description', () => {
    const names = [STATE_RULE, ...ruleCatalogue.map(({ name }) => name)];

    expect(new Set(names).size).toBe(names.length);
    for (const { description } of ruleCatalogue) {
      expect(description).toMatch(/^[A-Z].*\.$/);
    }
  });

  it('has a test case in these tables for every rule about built-in kinds', () => {
    const operators = new Set(operatorReferences.map(({ rule }) => rule));
    const elsewhere =
      /^(service-name-in-|named-in-|judged-by-webhook$|istio-|kubevirt-|argo-sync-wave$|pod-affinity$)/;
    const covered = new Set(tables.flatMap(({ rows }) => rows.map(({ rule }) => rule)));

    const bare = ruleCatalogue.filter(({ name }) => !operators.has(name) && !elsewhere.test(name));

    expect(bare.filter(({ name }) => !covered.has(name))).toEqual([]);
  });
});
