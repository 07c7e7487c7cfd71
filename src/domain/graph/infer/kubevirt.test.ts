import { describe, expect, it } from 'vitest';
import { references } from '../../../../test/support/graph/references.ts';
import { aDataVolume, aLauncherOf, anInstanceOf, aPvcOf, aVm } from '../../../../test/support/kubevirt.ts';
import { anObject, controlledBy } from '../../../../test/support/objects.ts';
import { type KubeObject, objectKey, refKey } from '../../../api/object.ts';
import { buildInventory } from '../../objects/inventory.ts';
import { buildGraph } from '../ordering/order.ts';
import { select } from '../selection/select.ts';

const missingOf = (object: KubeObject) =>
  references([object], { infer: true })
    .missing.filter(({ rule, to }) => rule !== 'namespace' && to.name !== 'default')
    .map(({ to, optional }) => `${refKey(to)}${optional ? '?' : ''}`);

const vm = aVm('shop/db', {
  spec: {
    runStrategy: 'Always',
    instancetype: { name: 'small' },
    dataVolumeTemplates: [{ metadata: { name: 'root' } }],
  },
  template: { volumes: [{ name: 'root', dataVolume: { name: 'root' } }] },
  status: { instancetypeRef: { name: 'small', controllerRevisionRef: { name: 'db-small-1' } } },
});
const owned = (kind: string, name: string, owner: KubeObject, apiVersion?: string) =>
  anObject(kind, `shop/${name}`, { metadata: controlledBy(owner), ...(apiVersion && { apiVersion }) });
const root = aDataVolume('shop/root', controlledBy(vm));
const pvc = aPvcOf(root);
const revision = owned('ControllerRevision', 'db-small-1', vm);

describe('the references of a VM', () => {
  it('include the disks of its templates and its revision, which makes the instance type optional', () => {
    expect(missingOf(vm)).toEqual([
      'ControllerRevision.apps/shop/db-small-1',
      'DataVolume.cdi.kubevirt.io/shop/root?',
      'PersistentVolumeClaim/shop/root?',
      'VirtualMachineClusterInstancetype.instancetype.kubevirt.io/small?',
    ]);
  });

  it('include its volumes, networks and namespaced preference', () => {
    const volumes = [
      { dataVolume: { name: 'data' } },
      { persistentVolumeClaim: { claimName: 'logs' } },
      { cloudInitNoCloud: { secretRef: { name: 'user' }, networkDataSecretRef: { name: 'net' } } },
      { configMap: { name: 'settings' } },
      { serviceAccount: { serviceAccountName: 'guest' } },
    ];
    const other = aVm('shop/db', {
      spec: { preference: { kind: 'virtualmachinepreferences', name: 'linux' } },
      template: { volumes, networks: [{ multus: { networkName: 'shop/vlan' } }] },
    });

    expect(missingOf(other)).toEqual([
      'ConfigMap/shop/settings',
      'DataVolume.cdi.kubevirt.io/shop/data',
      'NetworkAttachmentDefinition.k8s.cni.cncf.io/shop/vlan',
      'PersistentVolumeClaim/shop/data?',
      'PersistentVolumeClaim/shop/logs',
      'Secret/shop/net',
      'Secret/shop/user',
      'ServiceAccount/shop/guest',
      'VirtualMachinePreference.instancetype.kubevirt.io/shop/linux',
    ]);
  });

  it.each([{ app: 'db' }, { 'vm.kubevirt.io/name': 'db' }, { 'vmi.kubevirt.io/id': 'db' }])(
    'a Service selects it by %j',
    (selector) => {
      const service = anObject('Service', 'shop/ssh', { spec: { selector } });

      expect(buildInventory([vm, service]).workloadsBehind('Service/shop/ssh')).toEqual([objectKey(vm)]);
    },
  );
});

describe('the restore order', () => {
  const orderOf = (...objects: readonly KubeObject[]) => {
    const result = buildGraph(objects, [], true, []);
    return result.kind === 'graph' ? result.graph.units.flatMap((unit) => unit.objects) : [];
  };

  it('is DataVolume, PVC, VM, although the VM owns the DataVolume', () => {
    expect(orderOf(vm, pvc, root)).toEqual([root, pvc, vm].map(objectKey));
  });

  it('has a revision before the VM that owns it', () => {
    expect(orderOf(vm, revision)).toEqual([revision, vm].map(objectKey));
  });

  it('has a standalone DataVolume before its PVC', () => {
    expect(orderOf(pvc, aDataVolume('shop/root'))).toEqual([root, pvc].map(objectKey));
  });
});

it('captures the revisions in use, and omits what KubeVirt and CDI create for themselves', () => {
  const instance = anInstanceOf(vm);
  const standalone = anObject('VirtualMachineInstance', 'shop/solo', { apiVersion: 'kubevirt.io/v1' });
  const kept = [vm, root, pvc, revision, standalone];
  const generated = [
    instance,
    aLauncherOf(instance),
    owned('ControllerRevision', 'revision-start-vm-1', vm),
    owned('VolumeImportSource', 'volume-import-source-1', root, 'cdi.kubevirt.io/v1beta1'),
    owned('PersistentVolumeClaim', 'prime-1', pvc),
    anObject('PersistentVolumeClaim', 'shop/tmp-pvc-1', {
      metadata: { labels: { 'cdi.kubevirt.io/OwnedByUID': '1' } },
    }),
  ];
  const operations = [
    anObject('VirtualMachineInstanceMigration', 'shop/m', { apiVersion: 'kubevirt.io/v1' }),
    anObject('VirtualMachineRestore', 'shop/r', { apiVersion: 'snapshot.kubevirt.io/v1beta1' }),
  ];

  const { included, leftOut } = select([...kept, ...generated, ...operations], { namespaces: ['shop'] });

  expect(included.map(objectKey)).toEqual(kept.map(objectKey).toSorted());
  expect(Object.fromEntries(leftOut.map(({ key, reason }) => [key, reason]))).toEqual(
    Object.fromEntries([
      ...generated.map((object) => [objectKey(object), 'GeneratedByController']),
      ...operations.map((object) => [objectKey(object), 'ClusterOwned']),
    ]),
  );
});
