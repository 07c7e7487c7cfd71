import { expect, test } from 'vitest';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { MAX_MEMBERS } from '../../../api/v1alpha1/placement.ts';
import { selectsAll } from '../../records/scenario/selection.ts';
import { belongsTo, MOVER_LABEL, membersOf, sideOf, withNewMembers } from './pod-membership.ts';

const keys = [
  'Deployment.apps/shop/web',
  'CronJob.batch/shop/mail',
  'Cluster.db.example/shop/db',
  'ConfigMap/shop/web',
  'Deployment.apps/platform/operator',
];
const members = membersOf(
  keys.map((key) => ({ key })),
  ['shop'],
);
const podOf = (kind: string, name: string, labels = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    namespace: 'shop',
    name: 'pod',
    labels,
    ownerReferences: [{ apiVersion: 'any/v1', kind, name, uid: '1' }],
  },
});

test('a dependency in another namespace is not a member', () => {
  expect(members).toEqual(['Deployment/shop/web', 'CronJob/shop/mail', 'Cluster/shop/db']);
});

test.for([
  ['ReplicaSet', 'web-5d4f8c7b9', true],
  ['Job', 'mail-29471020', true],
  ['Cluster', 'db', true],
  ['ReplicaSet', 'web-admin-5d4f8c7b9', false],
  ['ReplicaSet', 'web-admin', false],
  ['Job', 'mail-2', false],
  ['StatefulSet', 'web', false],
] as const)("a Pod of %s %s is the scenario's: %s", ([kind, name, isOwn]) => {
  expect(belongsTo(sideOf('eu-west', ['shop'], members))(podOf(kind, name))).toBe(isOwn);
});

test('when a whole namespace is selected, every Pod except the movers belongs to the scenario', () => {
  const pods = [podOf('Job', 'new'), podOf('Job', 'mover', { [MOVER_LABEL.name]: MOVER_LABEL.value })];
  expect(pods.map(belongsTo(sideOf('eu-west', ['shop'], undefined)))).toEqual([true, false]);
});

test('too many members for a fence are flagged instead of truncated', () => {
  const many = Array.from({ length: MAX_MEMBERS + 1 }, (_, index) => `Pod/shop/${index}`);
  expect(sideOf('eu-west', ['shop'], many)).toMatchObject({ tooMany: true });
});

test.each([
  [{ exclude: ['ServiceAccount/shop/web'] }, true],
  [{ excludeKinds: ['Secret', 'Ingress'] }, true],
  [{ exclude: ['Deployment/shop/web'] }, false],
  [{ excludeKinds: ['Cluster.db.example'] }, false],
  [{ includeKinds: [], include: ['Deployment/shop/web'] }, false],
])('a fence for the selection %j covers whole namespaces: %s', (selection, expected) => {
  expect(selectsAll(drScenarioSpec.shape.resources.parse({ namespaces: ['shop'], ...selection }))).toBe(
    expected,
  );
});

test("a workload that is added in the active region joins the fence under the fenced region's namespace", () => {
  const left = sideOf('eu-west', ['shop'], members);
  const active = sideOf('eu-north', ['shop-dr'], []);
  const mailer = podOf('Job', 'mailer');

  const extended = withNewMembers(left, active, [{ key: 'Job.batch/shop-dr/mailer' }]);

  expect([left, extended].map((side) => belongsTo(side)(mailer))).toEqual([false, true]);
});
