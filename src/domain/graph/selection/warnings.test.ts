import { expect, it, test } from 'vitest';
import { kindName } from '../../objects/kinds.ts';
import type { LeftOut } from '../types.ts';
import type { Resources } from './select.ts';
import { selectsNothing, unknownNameWarnings } from './warnings.ts';

const kinds = [
  { group: '', kind: 'Secret', resource: 'secrets', namespaced: true },
  { group: '', kind: 'ConfigMap', resource: 'configmaps', namespaced: true },
  {
    group: 'cert-manager.io',
    kind: 'Certificate',
    resource: 'certificates',
    namespaced: true,
    names: ['cert'],
  },
  { group: 'rbac.authorization.k8s.io', kind: 'ClusterRole', resource: 'clusterroles', namespaced: false },
];
const source = {
  kinds,
  lookup: (group: string, kind: string) =>
    kinds.find((candidate) => candidate.group === group && candidate.kind === kind),
  keys: ['Secret/attic/diary', 'ConfigMap/attic/boxes'],
  isListed: (kind: { group: string; kind: string }) => kindName(kind.group, kind.kind) !== 'ConfigMap',
};

it.each<[string, Partial<Resources>, readonly RegExp[]]>([
  [
    'names that exist',
    { excludeKinds: ['secrets', 'cert'], exclude: ['secret/attic/diary', 'secrets/diary'] },
    [],
  ],
  [
    'a misspelt kind',
    { excludeKinds: ['secrts'] },
    [/excludeKinds lists secrts, .* no such kind: did you mean Secret\?/],
  ],
  [
    'a kind with no similar name',
    { includeKinds: ['Gizmo'] },
    [/includeKinds lists Gizmo, .* kubectl api-resources/],
  ],
  [
    'an object of an unknown kind',
    { exclude: ['secretz/attic/diary'] },
    [/exclude lists secretz\/attic\/diary, .* did you mean Secret\?/],
  ],
  [
    'a misspelt object name',
    { exclude: ['Secret/attic/dairy'] },
    [/no such object: did you mean Secret\/attic\/diary\?/],
  ],
  ['an object that is gone', { exclude: ['Secret/attic/old-letters'] }, [/has no such object$/]],
  [
    'objects that are not listed, which yield no warning',
    { exclude: ['Secret/cellar/wine', 'ClusterRole/reader', 'ConfigMap/attic/other'] },
    [],
  ],
])('checks %s', (_, resources, patterns) => {
  const warnings = unknownNameWarnings({ namespaces: ['attic'], ...resources }, source);

  expect(warnings).toEqual(patterns.map((pattern) => expect.stringMatching(pattern)));
});

const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'storage' } };
const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'token', namespace: 'storage' } };
const authority: LeftOut = { key: 'ConfigMap/storage/kube-root-ca.crt', reason: 'ClusterOwned' };
const disks: LeftOut = { key: 'Node.longhorn.io/storage/machine-1', reason: 'ClusterOwned' };

test.each([
  ['an empty namespace', [namespace], [authority], true],
  ['a namespace with an object', [namespace, secret], [authority], false],
  ['a namespace with nothing but the disks of its region', [namespace], [authority, disks], false],
])('%s', (_what, objects, leftOut, isNothing) => {
  expect(selectsNothing(objects, leftOut)).toBe(isNothing);
});
