import { expect, it } from 'vitest';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { COPY_LABEL } from '../../../api/ownership.ts';
import { exclusionMatcher } from '../../graph/selection/exclusion.ts';
import { type Resources, select } from '../../graph/selection/select.ts';
import { NO_LOOKUP } from '../../objects/kinds.ts';
import { type Captured, unmetNeeds } from './unmet-needs.ts';

function capture(
  objects: readonly KubeObject[],
  changes: Partial<Resources> = {},
  more: Partial<Captured> = {},
) {
  const resources = { namespaces: ['shop'], ...changes };
  const { included, leftOut } = select(objects, resources);
  const listed = new Map(objects.map((object) => [objectKey(object), { object }]));
  const excluded = exclusionMatcher(resources);
  return {
    included,
    unmet: unmetNeeds({
      included,
      leftOut,
      listed,
      excluded,
      baselines: new Map(),
      lookup: NO_LOOKUP,
      ...more,
    }),
  };
}

const ownedBy = ({ apiVersion, kind, metadata: { name } }: KubeObject) => ({
  ownerReferences: [{ apiVersion, kind, name, uid: 'u', controller: true }],
});
const deleted = { deletionTimestamp: '2026-01-01T00:00:00Z' };
const mounts = { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data-db-0' } }] };
const reads = (optional = false) => ({
  containers: [{ name: 'main', envFrom: [{ secretRef: { name: 'token', optional } }] }],
});
const web = (pod: Record<string, unknown>) => aWorkload('Deployment', 'shop/web', pod);
const pvc = (metadata = {}) => anObject('PersistentVolumeClaim', 'shop/data-db-0', { metadata });
const token = (metadata = {}) => anObject('Secret', 'shop/token', { metadata });
const copy = pvc({ labels: { [COPY_LABEL]: 'x' } });
const db = anObject('StatefulSet', 'shop/db', {
  spec: { volumeClaimTemplates: [{ metadata: { name: 'data' } }] },
});
const job = anObject('Job', 'shop/setup', { status: { conditions: [{ type: 'Complete', status: 'True' }] } });
const custom = anObject('Database', 'shop/db', { apiVersion: 'example.com/v1' });
const pod = anObject('Pod', 'shop/db-1', { metadata: ownedBy(custom), spec: mounts });

it.each<[string, KubeObject[], RegExp, Partial<Resources>?]>([
  ['a deleted Secret', [web(reads())], /Secret\/shop\/token.*did not find/],
  ['a deleted ConfigMap', [web({ volumes: [{ configMap: { name: 'a' } }] })], /ConfigMap\/shop\/a/],
  ['a terminating PVC', [web(mounts), pvc(deleted)], /data-db-0.*being deleted/],
  ['a terminating PVC of a StatefulSet', [db, pvc(deleted)], /data-db-0.*being deleted/],
  ['a Secret of a finished Job', [web(reads(true)), job, token(ownedBy(job))], /token.*ownerReferences/],
  ['a Secret of a generated Pod', [web(reads()), custom, pod, token(ownedBy(pod))], /token.*ownerReferences/],
  ['an unselected PVC', [web(mounts), pvc()], /not selected/, { includeKinds: ['Deployment'] }],
  ["a copy that only an operator's Pod mounts", [custom, pod, copy], /^Database.*remove its label/],
])('reports %s', (_, objects, pattern, resources = {}) => {
  expect(capture(objects, resources).unmet).toEqual([expect.stringMatching(pattern)]);
});

it.each<[string, KubeObject[], Partial<Resources>?]>([
  ['a captured Secret', [web(reads()), token()]],
  ['an excluded Secret', [web(reads())], { exclude: ['Secret/shop/token'] }],
  ['a missing optional Secret', [web(reads(true))]],
  ['a missing pull Secret', [web({ imagePullSecrets: [{ name: 'token' }] })]],
  ["the cluster's CA", [web({ volumes: [{ configMap: { name: 'kube-root-ca.crt' } }] })]],
  ['a PVC that a StatefulSet has yet to create', [db]],
])('accepts %s', (_, objects, resources = {}) => {
  expect(capture(objects, resources).unmet).toEqual([]);
});

it.each([{ stood: { message: 'never ready' } }, { ran: { template: { spec: {} }, note: 'stuck rollout' } }])(
  'ignores a broken reference in a template that has never run: %j',
  (baseline) => {
    const baselines = new Map([['Deployment.apps/shop/web', baseline]]);

    expect(capture([web(reads())], {}, { baselines }).unmet).toEqual([]);
  },
);

it('captures a restored copy only while a workload names it', () => {
  const former = anObject('ReplicaSet', 'shop/web-1', {
    metadata: ownedBy(web({})),
    spec: { template: { spec: mounts } },
  });

  expect(capture([web(mounts), copy]).included).toContain(copy);
  expect(capture([db, copy]).included).toContain(copy);
  expect(capture([web({}), former, copy]).included).not.toContain(copy);
});
