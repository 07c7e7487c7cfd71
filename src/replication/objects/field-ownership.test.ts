import { describe, expect, test } from 'vitest';
import { anObject } from '../../../test/support/objects.ts';
import type { KubeObject } from '../../api/object.ts';
import {
  intersectFields,
  reclaimedManagedFields,
  subtractFields,
  transferredManagedFields,
  unionFields,
} from './field-ownership.ts';
import { compactObject } from './managed-fields.ts';

const entry = (manager: string, operation: string, fieldsV1: object, subresource?: string) => ({
  manager,
  operation,
  apiVersion: 'apps/v1',
  time: '2026-01-01T00:00:00Z',
  fieldsType: 'FieldsV1',
  fieldsV1,
  ...(subresource === undefined ? {} : { subresource }),
});

const web = (...managedFields: readonly object[]): KubeObject =>
  anObject('Deployment', 'shop/web', {
    metadata: { managedFields },
    spec: { replicas: 3, paused: false, template: {} },
  });

const spec = (...names: readonly string[]) => ({
  'f:spec': Object.fromEntries(names.map((name) => [`f:${name}`, {}])),
});
const marks = { 'f:metadata': { 'f:labels': { 'f:antipode.dev/scenario': {} } } };

/** Created entirely by Antipode. Its controller has written its status. */
const status = entry('kube-controller-manager', 'Update', { 'f:status': {} }, 'status');
const created = entry('antipode', 'Update', { ...marks, ...spec('replicas', 'paused', 'template') });
const ours = entry('antipode', 'Apply', marks);
const scaled = entry('kube-controller-manager', 'Update', spec('replicas'), 'scale');

describe('fields of a restored object are transferred', () => {
  test.each([
    [
      'to the manager that applied them, leaving defaults unowned',
      entry('kubectl', 'Apply', spec('template')),
    ],
    [
      'to the manager that updated them',
      entry('kubectl-client-side-apply', 'Update', spec('template', 'paused')),
    ],
  ])('%s', (_, user) => {
    const captured = compactObject(web(status, user));
    expect(transferredManagedFields(web(status, created), captured)).toEqual([status, user, ours]);
  });

  test('not to the user, when an autoscaler owned them', () => {
    const user = entry('helm', 'Update', spec('template'));
    expect(transferredManagedFields(web(created), compactObject(web(user, scaled)))).toEqual([
      user,
      scaled,
      ours,
    ]);
  });

  test('except for those that another manager has written since', () => {
    const user = entry('kubectl', 'Apply', spec('template', 'replicas'));
    const left = entry('antipode', 'Update', { ...marks, ...spec('paused', 'template') });
    expect(transferredManagedFields(web(scaled, left), compactObject(web(user)))).toEqual([
      scaled,
      entry('kubectl', 'Apply', spec('template')),
      ours,
    ]);
  });

  test('to no manager when the point does not record one', () => {
    expect(transferredManagedFields(web(created), web())).toEqual([ours]);
  });

  test('only once, and only if Antipode owns them', () => {
    const user = entry('kubectl', 'Apply', spec('template'));
    expect(transferredManagedFields(web(user, ours), compactObject(web(user)))).toBeUndefined();
    expect(transferredManagedFields(web(user), compactObject(web(user)))).toBeUndefined();
  });
});

describe('before an object is updated', () => {
  test('Antipode converts its create entry to an apply entry', () => {
    const applied = { ...created, operation: 'Apply' };
    expect(reclaimedManagedFields(web(status, created))).toEqual([status, applied]);
    expect(reclaimedManagedFields(web(status, applied))).toBeUndefined();
  });

  test('Antipode reclaims a field that the source no longer has, so that the apply removes it', () => {
    const before = entry('kubectl', 'Apply', spec('template', 'paused'));
    const now = entry('kubectl', 'Apply', spec('template'));
    expect(reclaimedManagedFields(web(before, ours), compactObject(web(now)))).toEqual([
      now,
      entry('antipode', 'Apply', { ...marks, ...spec('paused') }),
    ]);
  });

  test.each(['kubectl-patch', 'an-operator'])(
    'Antipode reclaims the fields of %s, which the newer point lacks',
    (manager) => {
      const since = (object: KubeObject): KubeObject => ({
        ...object,
        metadata: { ...object.metadata, creationTimestamp: '2025-06-01T00:00:00Z' },
      });
      const [user, patch] = [
        entry('kubectl', 'Apply', spec('template')),
        entry(manager, 'Update', spec('paused')),
      ];
      const transferred =
        transferredManagedFields(since(web(created)), compactObject(web(user, patch))) ?? [];

      expect(reclaimedManagedFields(since(web(...transferred)), compactObject(web(user)))).toContainEqual(
        entry('antipode', 'Apply', { ...marks, ...spec('paused') }),
      );
      // The same entry stays if it was written in this cluster.
      expect(reclaimedManagedFields(since(web(user, patch, ours)), compactObject(web(user)))).toBeUndefined();
    },
  );

  test("a field that a controller wrote here stays, although it also got the source's fields", () => {
    const copy = (...entries: readonly object[]): KubeObject => ({
      ...web(),
      metadata: { ...web(...entries).metadata, creationTimestamp: '2025-06-01T00:00:00Z' },
    });
    const [here, there] = ['token', 'paused'].map((name) => entry('an-operator', 'Update', spec(name)));
    const transferred = transferredManagedFields(copy({ ...here }, created), web({ ...there })) ?? [];

    expect(reclaimedManagedFields(copy(...transferred), web())).toBeUndefined();
  });

  test('a controller keeps the fields that it also has in the point, even if 0.5.0 has backdated its entry', () => {
    const bound = entry('kube-controller-manager', 'Update', spec('volumeName'));
    const { metadata, ...copy } = web(bound, ours);
    const live = { ...copy, metadata: { ...metadata, creationTimestamp: '2026-06-01T00:00:00Z' } };

    expect(reclaimedManagedFields(live, compactObject(web(bound)))).toBeUndefined();
  });

  test('fields written by controllers in the cluster stay with them', () => {
    const note = (name: string) =>
      entry('kube-controller-manager', 'Update', {
        'f:metadata': { 'f:annotations': { [`f:deployment.kubernetes.io/${name}`]: {} } },
      });
    expect(
      reclaimedManagedFields(web(note('here'), ours), compactObject(web(note('there')))),
    ).toBeUndefined();
  });
});

const item = (fields: object) => ({ 'f:spec': { 'f:env': { 'k:{"name":"A"}': fields } } });
const whole = { '.': {}, 'f:name': {}, 'f:value': {} };
const value = { 'f:value': {} };

test.each([
  ['shared: what both have', intersectFields, whole, value, value],
  ['shared: nothing, when only one has it', intersectFields, { 'f:name': {} }, value, undefined],
  ['shared: an item itself, whatever is below it', intersectFields, whole, {}, {}],
  ['joined: what either has', unionFields, { 'f:name': {} }, value, { 'f:name': {}, 'f:value': {} }],
  ['joined: an item itself beside what is below it', unionFields, {}, value, { '.': {}, 'f:value': {} }],
  ['without: what only the first has', subtractFields, whole, value, { '.': {}, 'f:name': {} }],
  ['without: nothing, when the other has all', subtractFields, value, whole, undefined],
] as const)('%s', (_, combine, a, b, expected) => {
  expect(combine(item(a), item(b))).toEqual(expected === undefined ? {} : item(expected));
});

test('an empty set contains no path, not even its root', () => {
  expect(unionFields({}, item(value))).toEqual(item(value));
  expect(intersectFields({}, item(value))).toEqual({});
  expect(subtractFields(item(value), {})).toEqual(item(value));
});
