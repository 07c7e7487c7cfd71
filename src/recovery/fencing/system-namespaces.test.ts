import { expect, it } from 'vitest';
import { Cel } from '../../../test/simulation/kubernetes/api/cel.ts';
import { aBinding, writtenBy } from '../../../test/support/cluster-level.ts';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { anObject, aWorkload, controlledBy } from '../../../test/support/objects.ts';
import { arrayAt, textAt } from '../../api/fields.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import type { Side } from '../../api/v1alpha1/placement.ts';
import {
  belongsTo,
  componentsOf,
  membersOf,
  withNewMembers,
} from '../../domain/executions/fencing/pod-membership.ts';
import { markSpared, movedObjects } from '../../domain/executions/fencing/spared-objects.ts';
import { stateAtRest } from '../../domain/executions/fencing/state.ts';
import { fieldManagersOf } from '../../domain/graph/gitops/field-managers.ts';
import { clusterComponents } from '../../domain/graph/selection/cluster-components.ts';
import { decide } from '../../replication/objects/overwrite-rules.ts';
import { clearingFor } from './divergence/clear-leftovers.ts';
import { fencePolicy } from './policy.ts';

const namespaces = ['kube-system'];
const scenario = { namespace: 'dr', name: 'system', uid: 'u' };
const byUser = (object: KubeObject) => writtenBy('helm', object);
const using = (...names: string[]) => ({ volumes: names.map((name) => ({ configMap: { name } })) });
const applications = [
  ...[
    aWorkload('Deployment', 'kube-system/mailer', using('mailer', 'common')),
    anObject('ConfigMap', 'kube-system/mailer'),
    aWorkload(
      'StatefulSet',
      'kube-system/db',
      {},
      { volumeClaimTemplates: [{ metadata: { name: 'data' } }] },
    ),
  ].map(byUser),
  writtenBy('kube-controller-manager', anObject('PersistentVolumeClaim', 'kube-system/data-db-0')),
];
const others = [
  ...[
    aWorkload('Deployment', 'kube-system/sealer', { serviceAccountName: 'sealer', ...using('common') }),
    aWorkload('Deployment', 'kube-system/dns', { priorityClassName: 'system-cluster-critical' }),
    aWorkload('DaemonSet', 'kube-system/agent', { volumes: [{ hostPath: { path: '/var/log' } }] }),
    anObject('ConfigMap', 'kube-system/common'),
    anObject('ConfigMap', 'kube-system/coredns-custom'),
  ].map(byUser),
  writtenBy('some-cloud', aWorkload('Deployment', 'kube-system/tunnel')),
];
const binding = aBinding('sealer', 'edit', 'kube-system/sealer');

function marked(all: readonly KubeObject[], members?: readonly string[]) {
  const entry = { apiVersion: 'v1', digest: '', resourceVersion: '', bytes: 0 };
  return markSpared(
    {
      objects: all.map((one) => ({ ...entry, key: objectKey(one), makers: [...fieldManagersOf(one)] })),
      scenarioRecord: { spec: {}, placement: { active: { members } } },
    },
    (key) => all.find((one) => objectKey(one) === key),
  );
}

const objects = marked([...applications, ...others, binding]);
const whole = { region: 'west', namespaces };
const side = { ...whole, members: membersOf(objects, namespaces) };
const active = { ...side, region: 'north' };
const leaving = (left: Side) =>
  ({ epoch: 3, state: 'Whole', startedAt: '', settled: true, active, left }) as const;

it("captures a StatefulSet's PVC in a system namespace", () => {
  expect([...clusterComponents(applications)]).toEqual([]);
});

it.each([
  ['mailer', {}, false],
  ['sealer', {}, true],
  ['tunnel', {}, true],
  ['installed-later', {}, true],
  ['mailer', { hostNetwork: true }, true],
  [
    'mailer',
    { containers: [{ image: 'disks', volumeMounts: [{ mountPropagation: 'Bidirectional' }] }] },
    true,
  ],
  ['mailer', { priorityClassName: 'system-node-critical' }, true],
  ['mailer', { volumes: [{ hostPath: { path: '/etc/cni/net.d' } }] }, true],
  ['mailer', { containers: [{ image: 'disks', args: ['--csi-address=/csi.sock'] }] }, true],
])('a Pod of %s with %j runs behind the fence: %s', (name, spec, runs) => {
  const metadata = controlledBy(anObject('ReplicaSet', `kube-system/${name}-5d8f7c9b4`));
  const object = anObject('Pod', 'kube-system/pod', { metadata, spec });
  const validation = arrayAt(fencePolicy(scenario, leaving(side), side), 'spec', 'validations').at(-1);

  const isAdmitted = new Cel().evaluate(textAt(validation, 'expression') ?? '', {
    object,
    request: { namespace: 'kube-system', dryRun: false },
    variables: { ...side, labels: {} },
  });

  expect([isAdmitted, !belongsTo(side)(object)]).toEqual([runs, runs]);
});

it('moves a workload that only reads the cluster, and a DaemonSet that does not use its node', () => {
  const workloads = [
    aWorkload('Deployment', 'kube-system/portal', { serviceAccountName: 'portal' }),
    aWorkload('DaemonSet', 'kube-system/web'),
  ].map(byUser);

  expect(
    componentsOf(marked([...workloads, aBinding('portal', 'view', 'kube-system/portal')]), namespaces),
  ).toEqual([]);
});

it('names what the fence spares', () => {
  expect(stateAtRest(scenario, leaving(side), componentsOf(objects, namespaces))).toMatchObject({
    runsTwice: true,
    message: expect.stringContaining('Deployment/kube-system/sealer'),
  });
});

it('still spares the restored copy of a component', () => {
  expect(
    movedObjects(
      marked(
        others.map((one) => writtenBy('antipode', one)),
        side.members,
      ),
    ),
  ).toEqual([]);
});

it('narrows the fence of an earlier release to the applications, and is not green until then', () => {
  expect(belongsTo(whole)(anObject('Pod', 'kube-system/unknown'))).toBe(false);
  expect(stateAtRest(scenario, leaving(whole)).kind).toBe('Unfenceable');
  expect(withNewMembers(whole, active, objects).members).toEqual(side.members);
});

it("a failback prunes only the applications' objects", () => {
  const point = { manifest: manifestOf(), digest: '', object: () => undefined };

  expect(clearingFor(point, manifestOf({ objects }), namespaces).removed).toEqual(
    applications.map((one) => objectKey(one)),
  );
});

it.each([
  ['helm', false, 'adopt'],
  ['helm', true, 'accept'],
  ['kubeadm', false, 'accept'],
])('a restore that may adopt everything finds an object of %s, spared: %s', (manager, isSpared, kind) => {
  const adoption = { policy: 'All', namespaces, replacesPvcs: true } as const;
  const captured = anObject('ConfigMap', 'kube-system/dns', { data: { zone: 'west' } });
  const existing = writtenBy(manager, anObject('ConfigMap', 'kube-system/dns'));

  expect(decide(captured, existing, { ...scenario, adoption }, { isSpared }).kind).toBe(kind);
});

it('reads Pod fields only through dyn, because the policy is also type-checked for Jobs and PVCs', () => {
  const policy = JSON.stringify(fencePolicy(scenario, leaving(side), side));

  expect(policy).toContain('dyn(object).spec');
  expect(policy).not.toContain('object.spec');
});
