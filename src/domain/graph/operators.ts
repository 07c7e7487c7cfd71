/**
 * Data tables for well-known operators: which fields of their resources refer to other objects, which objects they
 * produce, and which they recreate. infer/operators.ts and omitted-objects.ts read the tables, so supporting
 * another operator takes only a new row. Run-once kinds are in operators/run-once.ts.
 */

import { groupOf, type KubeObject } from '../../api/object.ts';
import { isCustom } from '../objects/kinds.ts';
import { DATA_VOLUME, VM, VMI } from '../objects/kubevirt/kinds.ts';
import { dataReferences } from './operators/data.ts';
import { deliveryReferences } from './operators/delivery.ts';
import { kubevirtReferences } from './operators/kubevirt.ts';
import { monitoringReferences } from './operators/monitoring.ts';
import { type OperatorProduct, type OperatorReference, referrer } from './operators/reference.ts';
import { secretReferences } from './operators/secrets.ts';
import { traefikReferences, trafficReferences } from './operators/traffic.ts';

const anyKind = referrer('custom kinds');

/** Fields that every Crossplane managed resource has, regardless of its provider and kind. */
const ANY_CUSTOM_KIND: readonly OperatorReference[] = [
  anyKind('crossplane-provider-config', 'spec.providerConfigRef', {
    to: 'sibling',
    defaultKind: 'ProviderConfig',
    description:
      'A managed resource is provisioned with the credentials that a provider configuration names.',
  }),
  anyKind('crossplane-credentials', 'spec.credentials.secretRef', {
    protectedNamespacesOnly: true,
    description: 'A provider configuration logs in with the credentials in a Secret.',
  }),
  anyKind('crossplane-composition', 'spec.compositionRef', {
    to: ['Composition.apiextensions.crossplane.io'],
    description: 'A composite resource is built from its Composition.',
  }),
  anyKind('crossplane-composition-v2', 'spec.crossplane.compositionRef', {
    to: ['Composition.apiextensions.crossplane.io'],
    description: 'A composite resource is built from its Composition.',
  }),
];

export const operatorReferences: readonly OperatorReference[] = [
  ...deliveryReferences,
  ...trafficReferences,
  ...traefikReferences,
  ...secretReferences,
  ...monitoringReferences,
  ...dataReferences,
  ...kubevirtReferences,
  ...ANY_CUSTOM_KIND,
];

const KNOWN_GROUPS: ReadonlySet<string> = new Set(
  operatorReferences.flatMap(({ from }) => from.map((kind) => kind.slice(kind.indexOf('.') + 1))),
);

/**
 * Whether no table covers a custom resource's API group. The state of such an operator is also guessed from generic
 * labels and names, so the first row for a group needs rows for all the state that its operator does not own.
 */
export function isOfUnknownOperator({ apiVersion }: KubeObject): boolean {
  const group = groupOf(apiVersion);
  return isCustom(group) && !KNOWN_GROUPS.has(group) && !group.endsWith('.istio.io');
}

/** The cluster-scoped kinds in the tables. A reference does not show the scope of its target. */
export const CLUSTER_WIDE_KINDS: ReadonlySet<string> = new Set([
  'Namespace',
  'StorageClass.storage.k8s.io',
  'GatewayClass.gateway.networking.k8s.io',
  'ClusterIssuer.cert-manager.io',
  'ClusterSecretStore.external-secrets.io',
  'ClusterTriggerAuthentication.keda.sh',
  'ClusterAnalysisTemplate.argoproj.io',
  'ClusterImageCatalog.postgresql.cnpg.io',
  'VolumeSnapshotClass.snapshot.storage.k8s.io',
  'Composition.apiextensions.crossplane.io',
  'Function.pkg.crossplane.io',
  'DeploymentRuntimeConfig.pkg.crossplane.io',
]);

const SECRET = [{ kind: 'Secret', name: '{}' }];

export const operatorProducts: readonly OperatorProduct[] = [
  { from: 'Certificate.cert-manager.io', paths: ['spec.secretName'], makes: SECRET },
  { from: 'ExternalSecret.external-secrets.io', paths: ['spec.target.name', 'metadata.name'], makes: SECRET },
  { from: 'SealedSecret.bitnami.com', paths: ['metadata.name'], makes: SECRET },
  {
    from: 'Cluster.postgresql.cnpg.io',
    paths: ['metadata.name'],
    makes: [
      ...['rw', 'ro', 'r'].map((suffix) => ({ kind: 'Service', name: `{}-${suffix}` })),
      ...['app', 'superuser', 'ca', 'server', 'replication'].map((suffix) => ({
        kind: 'Secret',
        name: `{}-${suffix}`,
      })),
    ],
  },
  {
    from: 'Kafka.kafka.strimzi.io',
    paths: ['metadata.name'],
    makes: [
      { kind: 'Service', name: '{}-kafka-bootstrap' },
      { kind: 'Service', name: '{}-kafka-brokers' },
      { kind: 'Secret', name: '{}-cluster-ca-cert' },
    ],
  },
  { from: 'KafkaUser.kafka.strimzi.io', paths: ['metadata.name'], makes: SECRET },
];

/** It holds whole Pods in `spec.pods`, and only its operator creates them. */
export const POD_SET = { group: 'core.strimzi.io', kind: 'StrimziPodSet' } as const;

/** Maps each kind that an operator recreates to the kinds of owner that do so. */
export const GENERATED_BY_OPERATORS = new Map<string, readonly string[]>([
  ['CertificateRequest.cert-manager.io', ['Certificate.cert-manager.io']],
  ['Order.acme.cert-manager.io', ['CertificateRequest.cert-manager.io']],
  ['Challenge.acme.cert-manager.io', ['Order.acme.cert-manager.io']],
  ['HorizontalPodAutoscaler.autoscaling', ['ScaledObject.keda.sh']],
  [
    `${POD_SET.kind}.${POD_SET.group}`,
    ['Kafka', 'KafkaNodePool', 'KafkaConnect', 'KafkaMirrorMaker2'].map((kind) => `${kind}.kafka.strimzi.io`),
  ],
  ['AnalysisRun.argoproj.io', ['Rollout.argoproj.io', 'Experiment.argoproj.io']],
  [VMI, [VM, 'VirtualMachineInstanceReplicaSet.kubevirt.io']],
  ...['Import', 'Upload', 'Clone'].map(
    (source) => [`Volume${source}Source.cdi.kubevirt.io`, [DATA_VOLUME]] as const,
  ),
  // Rook records its daemons and their disks in these. If they were restored, it would wait for ones that are
  // gone.
  ...['ConfigMap', 'Deployment.apps', 'Secret', 'Service'].map(
    (kind) => [kind, ['CephCluster.ceph.rook.io']] as const,
  ),
]);
