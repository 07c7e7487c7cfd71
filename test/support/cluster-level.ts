/** The objects of a cluster outside its applications: its own components, and those that users added. */
import type { KubeObject } from '../../src/api/object.ts';
import { anObject, aWorkload } from './objects.ts';

export const writtenBy = (manager: string, object: KubeObject): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, managedFields: [{ manager }] },
});

/** @param subject a ServiceAccount as `namespace/name`, or a group */
export function aBinding(where: string, role: string, subject: string): KubeObject {
  const kind = where.includes('/') ? 'Role' : 'ClusterRole';
  const [name, namespace] = subject.split('/').toReversed();
  return anObject(`${kind}Binding`, where, {
    roleRef: { kind, name: role },
    subjects: [
      namespace === undefined ? { kind: 'Group', name } : { kind: 'ServiceAccount', namespace, name },
    ],
  });
}

const NET = { apiVersion: 'net.example/v1' };
const byUser = (object: KubeObject) => writtenBy('kubectl-create', object);

export const COMPONENTS: readonly KubeObject[] = [
  ...[
    aWorkload('DaemonSet', 'kube-system/net', {
      serviceAccountName: 'net',
      volumes: [{ hostPath: { path: '/etc/cni/net.d' } }, { configMap: { name: 'net' } }],
    }),
    anObject('ServiceAccount', 'kube-system/net'),
    anObject('ConfigMap', 'kube-system/net'),
    aBinding('net', 'net', 'kube-system/net'),
    anObject('ClusterRole', 'net', {
      rules: [{ apiGroups: ['net.example'], resources: ['*'], verbs: ['*'] }],
    }),
    anObject('AddressPool', 'pods', NET),
    aWorkload('Deployment', 'kube-system/disks', { containers: [{ args: ['--csi-address=/csi.sock'] }] }),
    anObject('ConfigMap', 'kube-system/aws-auth'),
    aBinding('vpc-controller', 'view', 'eks:vpc-resource-controller'),
    anObject('ClusterRole', 'managed', {
      metadata: { labels: { 'addonmanager.kubernetes.io/mode': 'Reconcile' } },
    }),
  ].map(byUser),
  writtenBy('kubeadm', aWorkload('Deployment', 'kube-system/coredns')),
  writtenBy('k3s-supervisor@node-1', anObject('Secret', 'kube-system/k3s-serving')),
  writtenBy('autoscaler', anObject('ConfigMap', 'kube-system/autoscaler-status')),
  anObject('ServiceAccount', 'kube-system/job-controller'),
];

export const SEALER: readonly KubeObject[] = [
  byUser(aWorkload('Deployment', 'kube-system/sealer', { serviceAccountName: 'sealer' })),
  anObject('ServiceAccount', 'kube-system/sealer'),
  writtenBy('controller', anObject('Secret', 'kube-system/keyx7k2p', { metadata: { generateName: 'key' } })),
];

export const ADDED: readonly KubeObject[] = [
  byUser(aBinding('on-call', 'edit', 'on-call')),
  byUser(anObject('GlobalPolicy', 'deny', NET)),
  writtenBy('portal', anObject('Tenant', 'acme', { apiVersion: 'teams.example/v1' })),
];
