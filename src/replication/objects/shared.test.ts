import { describe, expect, test } from 'vitest';
import { anObject } from '../../../test/support/objects.ts';
import type { KubeObject } from '../../api/object.ts';
import { type Needs, useShared } from './shared.ts';

const definition = (versions: readonly object[], spec: object = {}): KubeObject =>
  anObject('CustomResourceDefinition', 'recipes.kitchen.example', {
    metadata: { labels: { release: String(versions.length) } },
    spec: { group: 'kitchen.example', scope: 'Namespaced', names: { kind: 'Recipe' }, versions, ...spec },
  });
const v1 = { name: 'v1', served: true };
const v2 = { name: 'v2', served: true };
const asV1: Needs = { versions: ['kitchen.example/v1'] };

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
  readonly needs?: Needs;
  /** Part of the note; undefined for none. */
  readonly note?: string;
}

describe('what the cluster shares is used as it is', () => {
  test.each<[string, Row]>([
    [
      'a definition of a later release, which still serves the version',
      { source: definition([v1]), there: definition([v1, v2]), needs: asV1, note: 'spec.versions' },
    ],
    [
      'a definition that no longer serves a version, which differs from the next by its name alone',
      {
        source: definition([v1]),
        there: definition([{ ...v1, served: false }, v2]),
        needs: asV1,
        note: 'spec.versions',
      },
    ],
    [
      'a definition that differs in labels alone',
      { source: definition([v1]), there: { ...definition([v1]), metadata: { name: 'x' } }, needs: asV1 },
    ],
    [
      'a storage class with other parameters',
      { source: storage('disks.example'), there: storage('disks.example', 'north'), note: 'parameters.pool' },
    ],
    [
      'a storage class of another driver, where no data needs the one of the source',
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
      'an issuer of the whole cluster that is set up otherwise',
      {
        source: custom('ClusterIssuer', { acme: 'west' }),
        there: custom('ClusterIssuer', { acme: 'north' }),
        note: 'spec.acme',
      },
    ],
  ])('%s', (_, { source, there, needs, note }) => {
    const use = useShared(source, there, needs);
    expect(use.kind).toBe('fits');
    const said = use.kind === 'fits' ? use.note : undefined;
    expect(said ?? 'nothing').toContain(note ?? 'nothing');
  });
});

describe('what does not do the job is told with its reason and what to do', () => {
  test.each<[string, Row & { readonly cause: string }]>([
    [
      'a definition that does not know the version',
      { source: definition([v1]), there: definition([v2]), needs: asV1, cause: 'kitchen.example/v1' },
    ],
    [
      'a definition that does not serve the version, and converts',
      {
        source: definition([v1]),
        there: definition([{ ...v1, served: false }, v2], { conversion: { strategy: 'Webhook' } }),
        needs: asV1,
        cause: 'kitchen.example/v1',
      },
    ],
    [
      'a definition of another kind',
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
        cause: 'the data of PersistentVolumeClaim/shop/data is a snapshot of disks.example',
      },
    ],
    [
      'a role that grants less',
      { source: role(rule(['get', 'list'])), there: role(rule(['get'])), cause: 'not list pods' },
    ],
    [
      'a role for one object alone',
      {
        source: role(rule(['get'])),
        there: role({ ...rule(['get']), resourceNames: ['a'] }),
        cause: 'not get pods',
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
      'a resource of the whole cluster that belongs to one user',
      { source: custom('Tenant', { a: 1 }), there: custom('Tenant', { a: 2 }), cause: 'spec.a' },
    ],
  ])('%s', (_, { source, there, needs, cause }) => {
    const use = useShared(source, there, needs);
    expect(use).toMatchObject({ kind: 'unfit', why: { cause: expect.stringContaining(cause) } });
    expect(JSON.stringify(use)).not.toMatch(/delete|remove/);
  });
});
