/** The kinds that the API server serves, and their discovery documents. Antipode's come from its real CRDs. */
import { readdirSync, readFileSync } from 'node:fs';
import { load } from 'js-yaml';
import type { ApiObject } from '../objects.ts';
import { builtInSchema, METADATA } from './built-in-schemas.ts';
import type { Schema } from './schema.ts';

export interface ResourceType {
  readonly apiVersion: string;
  readonly group: string;
  readonly kind: string;
  readonly resource: string;
  readonly shortNames: readonly string[];
  readonly isNamespaced: boolean;
  readonly isCustom: boolean;
  readonly hasStatus: boolean;
  readonly hasScale: boolean;
  readonly hasGeneration: boolean;
  readonly selectableFields: readonly string[];
  readonly schema: Schema;
}

type Trait = 'cluster' | 'status' | 'scale' | 'generation' | 'custom';

const SHORT_NAMES: Readonly<Record<string, readonly string[]>> = {
  ConfigMap: ['cm'],
  CronJob: ['cj'],
  Deployment: ['deploy'],
  Ingress: ['ing'],
  Namespace: ['ns'],
  PersistentVolume: ['pv'],
  PersistentVolumeClaim: ['pvc'],
  Pod: ['po'],
  Service: ['svc'],
  ServiceAccount: ['sa'],
  StatefulSet: ['sts'],
};

const SELECTABLE_FIELDS: Readonly<Record<string, readonly string[]>> = {
  Event: [
    'type',
    'reason',
    ...['kind', 'namespace', 'name', 'uid'].map((field) => `involvedObject.${field}`),
  ],
  Namespace: ['status.phase'],
  Pod: ['spec.nodeName', 'status.phase'],
  Secret: ['type'],
};

const served = (apiVersion: string, kinds: readonly string[], ...traits: readonly Trait[]): ResourceType[] =>
  kinds.map((kind) => ({
    apiVersion,
    group: apiVersion.replace(/\/?[^/]+$/, ''),
    kind,
    resource:
      kind === 'Endpoints' ? 'endpoints' : `${kind.toLowerCase().replace(/s$/, 'se').replace(/y$/, 'ie')}s`,
    shortNames: SHORT_NAMES[kind] ?? [],
    isNamespaced: !traits.includes('cluster'),
    isCustom: traits.includes('custom'),
    hasStatus: traits.includes('status'),
    hasScale: traits.includes('scale'),
    hasGeneration: traits.includes('generation') || traits.includes('custom'),
    selectableFields: SELECTABLE_FIELDS[kind] ?? [],
    schema: builtInSchema(kind),
  }));

export const BUILT_IN_TYPES: readonly ResourceType[] = [
  served('v1', ['Namespace', 'Node', 'PersistentVolume'], 'cluster', 'status'),
  served('v1', ['ConfigMap', 'Endpoints', 'Event', 'LimitRange', 'Secret', 'ServiceAccount']),
  served('v1', ['PersistentVolumeClaim', 'ResourceQuota', 'Service'], 'status'),
  served('v1', ['Pod', 'ReplicationController'], 'status', 'generation'),
  served('v1', ['PodTemplate'], 'generation'),
  served('apps/v1', ['Deployment', 'ReplicaSet', 'StatefulSet'], 'status', 'scale', 'generation'),
  served('apps/v1', ['DaemonSet'], 'status', 'generation'),
  served('apps/v1', ['ControllerRevision']),
  served('autoscaling/v2', ['HorizontalPodAutoscaler'], 'status'),
  served('batch/v1', ['CronJob', 'Job'], 'status', 'generation'),
  served('policy/v1', ['PodDisruptionBudget'], 'status', 'generation'),
  served('coordination.k8s.io/v1', ['Lease']),
  served('discovery.k8s.io/v1', ['EndpointSlice'], 'generation'),
  served('networking.k8s.io/v1', ['Ingress'], 'status', 'generation'),
  served('networking.k8s.io/v1', ['NetworkPolicy'], 'generation'),
  served('networking.k8s.io/v1', ['IngressClass'], 'cluster', 'generation'),
  served('storage.k8s.io/v1', ['CSIDriver', 'CSINode', 'StorageClass', 'VolumeAttachment'], 'cluster'),
  served('storage.k8s.io/v1', ['CSIStorageCapacity']),
  served('scheduling.k8s.io/v1', ['PriorityClass'], 'cluster', 'generation'),
  served('rbac.authorization.k8s.io/v1', ['Role', 'RoleBinding']),
  served('rbac.authorization.k8s.io/v1', ['ClusterRole', 'ClusterRoleBinding'], 'cluster'),
  served('authorization.k8s.io/v1', ['SelfSubjectAccessReview'], 'cluster'),
  served('authentication.k8s.io/v1', ['SelfSubjectReview'], 'cluster'),
  served('apiextensions.k8s.io/v1', ['CustomResourceDefinition'], 'cluster', 'status', 'generation'),
  served(
    'admissionregistration.k8s.io/v1',
    [
      'MutatingWebhookConfiguration',
      'ValidatingAdmissionPolicy',
      'ValidatingAdmissionPolicyBinding',
      'ValidatingWebhookConfiguration',
    ],
    'cluster',
    'generation',
  ),
].flat();

export const SNAPSHOT_TYPES: readonly ResourceType[] = [
  served('snapshot.storage.k8s.io/v1', ['VolumeSnapshot'], 'custom', 'status'),
  served('snapshot.storage.k8s.io/v1', ['VolumeSnapshotContent'], 'custom', 'cluster', 'status'),
  served('snapshot.storage.k8s.io/v1', ['VolumeSnapshotClass'], 'custom', 'cluster'),
].flat();

export interface Crd extends ApiObject {
  readonly spec: {
    group: string;
    scope: string;
    names: { kind: string; plural: string; shortNames?: readonly string[] };
    versions: readonly {
      name: string;
      schema: { openAPIV3Schema: Schema };
      subresources?: { status?: object };
      selectableFields?: readonly { jsonPath: string }[];
    }[];
  };
}

export const ANTIPODE_CRDS: readonly Crd[] = readdirSync('charts/antipode/files/crds')
  .toSorted()
  .map((file) => load(readFileSync(`charts/antipode/files/crds/${file}`, 'utf8')) as Crd);

export const typesOf = ({ spec: { group, scope, names, versions } }: Crd): ResourceType[] =>
  versions.map(({ name, schema: { openAPIV3Schema: schema }, subresources, selectableFields = [] }) => ({
    apiVersion: `${group}/${name}`,
    group,
    kind: names.kind,
    resource: names.plural,
    shortNames: names.shortNames ?? [],
    isNamespaced: scope === 'Namespaced',
    isCustom: true,
    hasStatus: subresources?.status !== undefined,
    hasScale: false,
    hasGeneration: true,
    selectableFields: selectableFields.map(({ jsonPath }) => jsonPath.slice(1)),
    schema: {
      ...schema,
      properties: {
        ...schema.properties,
        apiVersion: {},
        kind: {},
        metadata: {
          ...METADATA,
          properties: { ...METADATA.properties, ...schema.properties?.['metadata']?.properties },
        },
      },
    },
  }));

export const ANTIPODE_TYPES: readonly ResourceType[] = ANTIPODE_CRDS.flatMap(typesOf);

/** With their subdomains. A request for any other group that is not served is a gap in the model. */
const ADD_ON_GROUPS = [
  'antipode.dev',
  'argoproj.io',
  'cert-manager.io',
  'cnpg.io',
  'externaldns.k8s.io',
  'fluxcd.io',
  'gateway.networking.k8s.io',
  'groupsnapshot.storage.k8s.io',
  'istio.io',
  'karpenter.sh',
  'kubevirt.io',
  'monitoring.coreos.com',
  'openshift.io',
  'queues.example',
  'snapshot.storage.k8s.io',
  'cbt.storage.k8s.io',
  'velero.io',
  'volsync.backube',
];

export const isAddOn = (group: string): boolean =>
  ADD_ON_GROUPS.some((name) => `.${group}`.endsWith(`.${name}`));

export const isReview = ({ kind }: ResourceType): boolean => kind.startsWith('SelfSubject');

/** The aggregated format, in which each group has one version. */
export function discoveryText(types: readonly ResourceType[]): string {
  const groups = new Map(types.map(({ group, apiVersion }) => [group, apiVersion.split('/').at(-1)]));
  const entry = (type: ResourceType) => ({
    resource: type.resource,
    responseKind: { kind: type.kind },
    scope: type.isNamespaced ? 'Namespaced' : 'Cluster',
    singularResource: type.kind.toLowerCase(),
    shortNames: type.shortNames,
    verbs: isReview(type) ? ['create'] : ['create', 'delete', 'get', 'list', 'patch', 'update', 'watch'],
  });
  const items = [...groups].map(([name, version]) => ({
    metadata: { name: name || undefined },
    versions: [
      { version, freshness: 'Current', resources: types.filter(({ group }) => group === name).map(entry) },
    ],
  }));
  return JSON.stringify({ apiVersion: 'apidiscovery.k8s.io/v2', kind: 'APIGroupDiscoveryList', items });
}
