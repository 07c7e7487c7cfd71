import { describe, expect, test } from 'vitest';
import { anObject } from '../../../test/support/objects.ts';
import type { KubeObject } from '../../api/object.ts';
import { checkShared, differenceOf, type SharedRequirements } from './shared-objects.ts';

const definition = (versions: readonly object[], spec: object = {}): KubeObject =>
  anObject('CustomResourceDefinition', 'recipes.kitchen.example', {
    metadata: { labels: { release: String(versions.length) } },
    spec: { group: 'kitchen.example', scope: 'Namespaced', names: { kind: 'Recipe' }, versions, ...spec },
  });
const v1 = { name: 'v1', served: true };
const v2 = { name: 'v2', served: true };
const asV1: SharedRequirements = { versions: ['kitchen.example/v1'] };

const storage = (provisioner: string, pool = 'west') =>
  anObject('StorageClass', 'fast', { provisioner, parameters: { pool } });
const role = (...rules: readonly object[]) => anObject('ClusterRole', 'reader', { rules });
const rule = (verbs: readonly string[], resources = ['pods'], apiGroups = ['']) => ({
  apiGroups,
  resources,
  verbs,
});
const binding = (...subjects: readonly string[]) =>
  anObject('ClusterRoleBinding', 'reader', {
    roleRef: { kind: 'ClusterRole', name: 'reader' },
    subjects: subjects.map((name) => ({ kind: 'ServiceAccount', namespace: 'shop', name })),
  });
const webhook = (names: readonly string[], caBundle: string) =>
  anObject('MutatingWebhookConfiguration', 'injector', {
    apiVersion: 'admissionregistration.k8s.io/v1',
    webhooks: names.map((name) => ({ name, clientConfig: { caBundle } })),
  });
const custom = (kind: string, spec: object) => anObject(kind, 'house', { apiVersion: 'x.example/v1', spec });

interface Row {
  readonly source: KubeObject;
  readonly there: KubeObject;
  readonly needs?: SharedRequirements;
  /** Part of the note; undefined for none. */
  readonly note?: string;
}

describe('an existing shared object is used unchanged', () => {
  test.each<[string, Row]>([
    [
      'a CRD from a later release that still serves the version',
      { source: definition([v1]), there: definition([v1, v2]), needs: asV1, note: 'spec.versions' },
    ],
    [
      'a CRD that no longer serves the version but needs no conversion',
      {
        source: definition([v1]),
        there: definition([{ ...v1, served: false }, v2]),
        needs: asV1,
        note: 'spec.versions',
      },
    ],
    [
      'a CRD that differs only in labels',
      { source: definition([v1]), there: { ...definition([v1]), metadata: { name: 'x' } }, needs: asV1 },
    ],
    [
      'a storage class with other parameters',
      { source: storage('disks.example'), there: storage('disks.example', 'north'), note: 'parameters.pool' },
    ],
    [
      'a storage class with another driver, if no data needs the source driver',
      { source: storage('disks.example'), there: storage('other.example'), note: 'provisioner' },
    ],
    ['a role that grants more', { source: role(rule(['get'])), there: role(rule(['get', 'list'])) }],
    [
      'a role that grants as much with wildcards',
      { source: role(rule(['get'], ['pods/log', 'pods'])), there: role(rule(['*'], ['*'], ['*'])) },
    ],
    [
      'a role that grants a subresource of everything',
      { source: role(rule(['get'], ['pods/log'])), there: role(rule(['get'], ['*/log'])) },
    ],
    ['a binding with more subjects', { source: binding('a'), there: binding('a', 'b') }],
    ['a webhook with another caBundle', { source: webhook(['a'], 'x'), there: webhook(['a'], 'y') }],
    [
      'a ClusterIssuer with different settings',
      {
        source: custom('ClusterIssuer', { acme: 'west' }),
        there: custom('ClusterIssuer', { acme: 'north' }),
        note: 'spec.acme',
      },
    ],
  ])('%s', (_, { source, there, needs, note }) => {
    const use = checkShared(source, there, needs);
    expect(use.kind).toBe('fits');
    const said = use.kind === 'fits' ? use.note : undefined;
    expect(said ?? 'nothing').toContain(note ?? 'nothing');
  });
});

describe('an unusable shared object is reported with a cause and a remedy', () => {
  test.each<[string, Row & { readonly cause: string }]>([
    [
      'a CRD that lacks the version',
      { source: definition([v1]), there: definition([v2]), needs: asV1, cause: 'kitchen.example/v1' },
    ],
    [
      'a CRD that does not serve the version and uses a conversion webhook',
      {
        source: definition([v1]),
        there: definition([{ ...v1, served: false }, v2], { conversion: { strategy: 'Webhook' } }),
        needs: asV1,
        cause: 'kitchen.example/v1',
      },
    ],
    [
      'a CRD for another kind',
      {
        source: definition([v1]),
        there: definition([v1], { names: { kind: 'Prescription' } }),
        cause: 'spec.names.kind is Prescription',
      },
    ],
    [
      'a storage class that cannot read the snapshots',
      {
        source: storage('disks.example'),
        there: storage('other.example'),
        needs: { drivers: new Map([['PersistentVolumeClaim/shop/data', 'disks.example']]) },
        cause: 'the data of PersistentVolumeClaim/shop/data is a snapshot of the driver disks.example',
      },
    ],
    [
      'a role that grants less',
      { source: role(rule(['get', 'list'])), there: role(rule(['get'])), cause: 'grants: list pods' },
    ],
    [
      'a role restricted to one object',
      {
        source: role(rule(['get'])),
        there: role({ ...rule(['get']), resourceNames: ['a'] }),
        cause: 'grants: get pods',
      },
    ],
    [
      'a role without a path',
      {
        source: role({ nonResourceURLs: ['/healthz'], verbs: ['get'] }),
        there: role(),
        cause: 'get /healthz',
      },
    ],
    ['a binding without a subject', { source: binding('a'), there: binding('b'), cause: 'shop/a' }],
    [
      'a webhook that is missing',
      { source: webhook(['a'], 'x'), there: webhook(['b'], 'x'), cause: 'webhook a' },
    ],
    [
      'a cluster-scoped resource that is not shared',
      { source: custom('Tenant', { a: 1 }), there: custom('Tenant', { a: 2 }), cause: 'spec.a' },
    ],
  ])('%s', (_, { source, there, needs, cause }) => {
    const use = checkShared(source, there, needs);
    expect(use).toMatchObject({ kind: 'unfit', why: { cause: expect.stringContaining(cause) } });
    expect(JSON.stringify(use)).not.toMatch(/delete|remove/);
  });
});

test('a webhook that a fence made fail open does not differ from its original', () => {
  const guard = (failurePolicy: string, annotations: Record<string, string>) => ({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name: 'issuer', annotations },
    webhooks: [{ name: 'check', failurePolicy }],
  });
  const parked = guard('Ignore', { 'antipode.dev/parked': 'check' });

  expect(differenceOf(parked, guard('Fail', {}))).toBeUndefined();
  expect(differenceOf(guard('Fail', {}), parked)).toBeUndefined();
  expect(differenceOf(guard('Ignore', {}), guard('Fail', {}))).toContain('failurePolicy');
});
